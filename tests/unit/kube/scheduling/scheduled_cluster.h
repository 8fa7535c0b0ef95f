// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/nodes/engine/node_object.h"
#include "agent/kube/scheduling/engine/pod_queue.h"
#include "tests/support/proof.h"

#include <QTest>

namespace qd::test {

/// JSON with single quotes and without the outer braces.
inline QJsonObject looseJson(QString fields)
{
    const auto parsed = kube::parseJsonObject('{' + fields.replace(u'\'', u'"').toUtf8() + '}');
    if (!parsed)
        qFatal("Invalid JSON in a test: %s", qPrintable(fields));
    return *parsed;
}

inline QString requesting(const QString &requests)
{
    return "'containers': [{'resources': {'requests': {" + requests + "}}}]";
}

/// API objects in memory, with a ledger and a queue that follow them.
struct ScheduledCluster {
    kube::State state;
    kube::scheduling::Ledger ledger;
    std::optional<kube::scheduling::PodQueue> queue{std::in_place, ledger, state};
    fleet::Policy policy = fleet::Policy::Spread;
    quint64 revision = 0;
    QString lastMessage;

    static kube::Key podKey(const QString &name) { return {kube::Kind::Pod, "default", name}; }
    static kube::Key nodeKey(const QString &name) { return {kube::Kind::Node, {}, name}; }
    kube::ObjectPtr pod(const QString &name) const { return state.find(podKey(name)); }
    QJsonObject node(const QString &name) const { return state.find(nodeKey(name))->json; }

    void publish(const kube::Change &change)
    {
        ledger.apply(change);
        queue->apply(change);
    }
    void put(kube::Kind kind, const QJsonObject &json)
    {
        const kube::ObjectPtr object = kube::makeObject(kind, json, ++revision);
        publish({revision, state.put(object), object});
    }
    void remove(const kube::Key &key) { publish({++revision, state.remove(key), nullptr}); }
    void set(const kube::Key &key, std::string_view path, const QJsonValue &value)
    {
        QJsonObject json = state.find(key)->json;
        kube::setAt(json, path, value);
        put(key.kind, json);
    }

    /// A ready member with 2 CPUs and 4 GiB, whose machine ID is its name.
    static kube::nodes::SelfReport reportOf(const QString &name, const kube::StringMap &labels = {})
    {
        return {
            .name = name,
            .address = "10.0.0.1",
            .apiPort = 6443,
            .capacity = {qint64(4) << 30, 2000},
            .nodeInfo = {{"machineID", name}},
            .metadata = labels};
    }
    void addNode(const QString &name, const kube::StringMap &labels = {})
    {
        QJsonObject json = looseJson("'metadata': {'name': '" + name + "'}");
        kube::nodes::applySelfReport(json, reportOf(name, labels), 0);
        put(kube::Kind::Node, json);
    }
    /// A pod with an `app` has that label, and a controller with that UID.
    void addPod(
        const QString &name, const QString &spec = {}, const QString &app = {},
        const QString &ownerKind = "ReplicaSet")
    {
        const QString owned = ", 'labels': {'app': '%1'}, 'ownerReferences': [{'uid': '%1', "
                              "'kind': '%2', 'controller': true}]";
        put(kube::Kind::Pod,
            looseJson(QString("'metadata': {'namespace': 'default', 'name': '%1', 'uid': '%1'%2}, "
                              "'spec': {%3}")
                          .arg(name, app.isEmpty() ? QString() : owned.arg(app, ownerKind), spec)));
    }

    std::optional<kube::scheduling::Decision> decide()
    {
        queue->wake(ledger.takeNews());
        return queue->next(policy);
    }
    bool store(const kube::scheduling::Decision &decision)
    {
        const kube::ObjectPtr current = state.find(decision.pod->key);
        QJsonObject json = current ? current->json : QJsonObject();
        if (!current || !decision.applyTo(json, 0))
            return false;
        put(kube::Kind::Pod, json);
        lastMessage = decision.message;
        return true;
    }
    /// Returns the number of writes.
    int schedule()
    {
        int writes = 0;
        while (const auto decision = decide())
            writes += int(store(*decision));
        return writes;
    }
    /// The pod's node, or else why it is pending.
    QString outcomeOf(const QString &name)
    {
        schedule();
        const kube::ObjectPtr found = pod(name);
        return found->nodeName.isEmpty()
                   ? kube::stringAt(kube::findCondition(found->json, "PodScheduled"), "message")
                   : found->nodeName;
    }
    QString place(const QString &name, const QString &spec = {}, const QString &app = {})
    {
        addPod(name, spec, app);
        return outcomeOf(name);
    }
};

} // namespace qd::test
