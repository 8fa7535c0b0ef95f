// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/sources.h"

#include "agent/store/client/operations.h"
#include "shared/async/retry.h"

namespace qd::policy {
namespace {

/// Those of the ingress and of the Kubernetes API, which check their clients themselves.
RangeSet openNodePorts(const kube::State &state)
{
    QList<RangeSet::Range> ports{{80, 80}, {443, 443}};
    for (const auto &[key, slice] : state.all(kube::Kind::EndpointSlice)) {
        if (key.ns != u"default" ||
            slice->labels.value("kubernetes.io/service-name") != u"kubernetes")
            continue;
        for (const QJsonObject &port : kube::objectsAt(slice->json, "ports")) {
            const auto number = quint16(kube::integerAt(port, "port"));
            ports.append({number, number});
        }
    }
    return RangeSet(ports);
}

} // namespace

Sources::Sources(store::StoreClient &store, kube::Cache &cache, const kube::NodeView &view)
    : m_store(store)
    , m_cache(cache)
    , m_view(view)
    , m_policyMirror(store, kPolicyKeys, handlers())
    , m_calicoMirror(store, kCalicoRoot, handlers())
    , m_nodeMirror(store, kNodeRecordKeys, handlers())
{
    connect(&view, &kube::NodeView::switched, this, &Sources::restore);
    connect(&view, &kube::NodeView::changed, this, &Sources::noteChange);
    load().spawn(this, ignore);
}

Task<> Sources::load()
{
    constexpr std::chrono::milliseconds kRetryDelay{300};
    QList<store::Mirror *> unread{&m_policyMirror, &m_calicoMirror, &m_nodeMirror};
    while (!unread.isEmpty()) {
        const QString key = unread.first()->listRequest().key;
        const auto listing = co_await store::quorumList(m_store, key);
        if (isOkOrKeyNotFound(listing))
            unread.takeFirst()->startFrom(listing);
        else
            co_await sleepFor(kRetryDelay);
    }
    ignore(co_await retry(kRetryDelay, &kube::Cache::sync, &m_cache));
    m_isCurrent = true;
    Q_EMIT changed();
    co_return {};
}

/// The listings of load() replace these keys.
void Sources::restore()
{
    const auto &saved = m_view.savedKeys();
    if (!saved || m_policyMirror.isReady())
        return;
    for (auto key = saved->begin(); key != saved->end(); ++key) {
        if (key.key().startsWith(kPolicyKeys) || key.key().startsWith(kCalicoRoot) ||
            key.key().startsWith(kNodeRecordKeys))
            put({.key = key.key(), .value = *key});
    }
    m_isCurrent = true;
    Q_EMIT changed();
}

void Sources::noteChange(const kube::Change &change)
{
    const kube::Key &key = change.object().key;
    if (key.kind == kube::Kind::Pod && change.after && m_pods.contains(key)) {
        const Pod pod = readPod(change.after->json);
        if (std::exchange(m_pods[key], pod) == pod)
            return;
    } else if (key.kind == kube::Kind::Pod) {
        m_pods.remove(key);
    } else if (key.kind == kube::Kind::Service) {
        if (const Service old = m_services.take(key); old.member && !change.after)
            retain(old, {});
        if (!isolates())
            return;
    } else if (key.kind == kube::Kind::EndpointSlice) {
        if (key.ns != u"default" || !key.name.startsWith(u"kubernetes") || !isolates())
            return;
    } else if (key.kind != kube::Kind::Namespace) {
        return;
    }
    Q_EMIT changed();
}

store::KeyMirror::Handlers Sources::handlers()
{
    return {
        std::bind_front(&Sources::put, this), std::bind_front(&Sources::removeBelow, this),
        [this] { Q_EMIT changed(); }};
}

void Sources::put(const store::Node &node)
{
    if (node.dir)
        return;
    if (node.key.startsWith(kCalicoRoot)) {
        m_calicoKeys.insert(node.key, {node.value, node.modifiedIndex});
        m_calico.reset();
    } else if (node.key.startsWith(kNodeRecordKeys)) {
        if (const auto record = network::parseNodeRecord(node.value))
            m_nodes.insert(node.key, *record);
    } else {
        m_policies.insert(node.key, readNetworkPolicy(node.key, node.value));
    }
}

void Sources::removeBelow(const QString &key)
{
    const auto isBelow = [&key](const QString &each) { return store::isAtOrBelow(each, key); };
    for (const auto &[stored, policy] : m_policies.asKeyValueRange()) {
        if (policy.isMarked && isBelow(stored))
            retain({policy.ns, policy.pods}, policy.name); // without its rules, so it admits nobody
    }
    m_policies.removeIf([&](decltype(m_policies)::iterator each) { return isBelow(each.key()); });
    m_nodes.removeIf([&](decltype(m_nodes)::iterator each) { return isBelow(each.key()); });
    if (m_calicoKeys.removeIf([&](Keys::iterator each) { return isBelow(each.key()); }) > 0)
        m_calico.reset();
}

void Sources::retain(const Service &subject, const QString &policy)
{
    constexpr std::chrono::seconds kGrace{10};
    m_removed.append({subject, policy, QDeadlineTimer(kGrace)});
    QTimer::singleShot(kGrace + std::chrono::seconds(1), this, &Sources::changed);
}

bool Sources::hasNetworkPolicies() const
{
    return !m_removed.isEmpty() || !m_policies.isEmpty() || isolates() ||
           !m_view.state().all(kube::Kind::NetworkPolicy).empty();
}

bool Sources::isolates() const
{
    const auto isConfined = [](const auto &entry) { return confinesNetwork(entry.second->labels); };
    return std::ranges::any_of(m_policies, &NetworkPolicy::isMarked) ||
           std::ranges::any_of(m_view.state().all(kube::Kind::Namespace), isConfined);
}

const Calico &Sources::calico() const
{
    if (!m_calico)
        m_calico = readManagedCalico(m_calicoKeys);
    return *m_calico;
}

const Pod &Sources::summaryOf(const kube::Object &pod) const
{
    const auto known = m_pods.constFind(pod.key);
    return known != m_pods.cend() && known->uid == pod.uid
               ? *known
               : *m_pods.insert(pod.key, readPod(pod.json));
}

const Pod *Sources::find(const Pod &pod) const
{
    const kube::ObjectPtr found = m_view.state().find({kube::Kind::Pod, pod.ns, pod.name});
    return found && found->uid == pod.uid ? &summaryOf(*found) : nullptr;
}

Inputs Sources::inputs(const QMap<QString, Pod> &local) const
{
    Inputs inputs{local.values(), {}, m_policies.values(), calico()};
    QMap<Ipv4, QString> nodes;
    for (const Pod &pod : local)
        nodes.insert(pod.address, pod.node);
    // A pod's status may still have an address that is now another pod's.
    for (const auto &entry : m_view.state().all(kube::Kind::Pod)) {
        const Pod &pod = summaryOf(*entry.second);
        if (pod.address != 0 && !local.contains(pod.uid) && nodes.value(pod.address) != pod.node)
            inputs.pods.append(pod);
    }
    for (const auto &[key, object] : m_view.state().all(kube::Kind::Namespace))
        inputs.namespaceLabels.insert(key.name, object->labels);
    m_removed.removeIf([&inputs](const Removed &removed) {
        return std::ranges::none_of(inputs.pods, [&, &subject = removed.subject](const Pod &pod) {
            return pod.ns == subject.ns && subject.pods && subject.pods->matches(pod.labels) &&
                   (pod.isStopping || !removed.grace.hasExpired());
        });
    });
    for (const auto &[subject, policy, grace] : std::as_const(m_removed)) {
        if (subject.member) // first, so that a new Service of that name replaces it
            inputs.services.append(subject);
        else if (subject.pods)
            inputs.policies.append(
                {.ns = subject.ns, .name = policy, .pods = *subject.pods, .isMarked = true});
    }
    if (!isolates() && m_removed.isEmpty())
        return inputs;
    inputs.nodes = m_nodes.values();
    inputs.nodePorts = openNodePorts(m_view.state());
    for (const auto &[key, object] : m_view.state().all(kube::Kind::Service)) {
        if (!m_services.contains(key))
            m_services.insert(key, readService(object->json));
        inputs.services.append(m_services[key]);
    }
    return inputs;
}

} // namespace qd::policy
