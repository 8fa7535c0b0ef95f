// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/storage.h"
#include "agent/kube/nodes/engine/node_object.h"
#include "agent/store/client/key_mirror.h"
#include "agent/store/client/requests.h"

#include <QUuid>

namespace qd::bench {

/// Registers a Node once the cluster uses Kubernetes, and reports each of its pods as Ready with
/// one write. It reads no Services, but the worker's store receives them.
class FakeKubelet : public QObject {
public:
    FakeKubelet(store::StoreClient &store, kube::nodes::SelfReport node, int number)
        : m_store(store)
        , m_node(std::move(node))
        , m_number(number)
        , m_namespaces(
              store, "/registry/namespaces",
              {[this](const store::Node &) { registerNode(); }, [](const QString &) {}})
        , m_pods(
              store, "/registry/pods",
              {[this](const store::Node &pod) { start(pod); }, [](const QString &) {}})
    {
        m_namespaces.start();
        m_pods.start();
    }

    bool isRegistered() const { return m_isRegistered; }
    qsizetype readyPods() const { return m_ready.size(); }

private:
    void registerNode()
    {
        if (std::exchange(m_isRegistering, true))
            return;
        QJsonObject node{{"apiVersion", "v1"}, {"kind", "Node"}};
        kube::setAt(node, "metadata.name", m_node.name);
        kube::setAt(node, "metadata.uid", QUuid::createUuid().toString(QUuid::WithoutBraces));
        kube::nodes::applySelfReport(node, m_node, QDateTime::currentMSecsSinceEpoch());
        const QString key = kube::storage::pathOf({kube::Kind::Node, {}, m_node.name});
        m_store.write(
            store::createRequest(key, kube::storage::encode(node)),
            [this](const Result<store::Event> &written) {
                m_isRegistered = written || written.error().code == store::etcdErrorCode(105);
                m_isRegistering = m_isRegistered;
                if (m_isRegistered)
                    return;
                qWarning().noquote() << "Cannot register:" << written.error().text();
                QTimer::singleShot(1'000, this, &FakeKubelet::registerNode);
            });
    }

    void start(const store::Node &stored)
    {
        const auto key = kube::storage::keyAt(stored.key);
        const kube::ObjectPtr pod = key ? kube::storage::decode(*key, stored.value, 0) : nullptr;
        if (!pod)
            return;
        if (kube::stringAt(pod->json, "status.phase") == u"Running") {
            m_ready.insert(stored.key);
            return;
        }
        QJsonObject json = pod->json;
        const QString address = QStringLiteral("10.%1.%2.%3")
                                    .arg(128 + m_number / 256)
                                    .arg(m_number % 256)
                                    .arg(2 + m_addresses++ % 250);
        json["status"] = QJsonObject{
            {"phase", "Running"},
            {"podIP", address},
            {"conditions", QJsonArray{QJsonObject{{"type", "Ready"}, {"status", "True"}}}}};
        m_store.write(
            store::ifUnchanged(
                store::putRequest(stored.key, kube::storage::encode(json)), stored.modifiedIndex),
            [this, path = stored.key](const Result<store::Event> &written) {
                if (const auto now = m_store.getLocal({.key = path}); !written && now)
                    QTimer::singleShot(1'000, this, [this, node = now->node] { start(node); });
            });
    }

    store::StoreClient &m_store;
    kube::nodes::SelfReport m_node;
    int m_number;
    int m_addresses = 0;
    bool m_isRegistering = false;
    bool m_isRegistered = false;
    QSet<QString> m_ready;
    store::KeyMirror m_namespaces;
    store::KeyMirror m_pods;
};

} // namespace qd::bench
