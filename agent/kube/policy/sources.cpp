// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/sources.h"

namespace qd::policy {

void collectKeys(const store::Node &node, Keys &keys)
{
    if (!node.dir)
        keys.insert(node.key, {node.value, node.modifiedIndex});
    for (const store::Node &child : node.children)
        collectKeys(child, keys);
}

Task<store::Event> readCurrent(store::StoreClient &store, const QString &key)
{
    return fromCallback<store::Event>([&](const auto &done) {
        store.get({.key = key, .recursive = true, .quorum = true}, done);
    });
}

bool isMissingKey(const Error &error)
{
    return error.code == store::etcdErrorCode(100);
}

Sources::Sources(store::StoreClient &store, kube::Cache &cache)
    : m_store(store)
    , m_cache(cache)
    , m_policyMirror(store, {.key = kPolicyKeys}, callbacksFor(kPolicyKeys))
    , m_calicoMirror(store, {.key = kCalicoRoot}, callbacksFor(kCalicoRoot))
{
    connect(&cache, &kube::Cache::changed, this, &Sources::noteChange);
    for (const auto &[key, pod] : cache.state().all(kube::Kind::Pod))
        m_pods.insert(key, readPod(pod->json));
    load().spawn(this, [](const Result<void> &) {});
}

Task<> Sources::load()
{
    constexpr std::chrono::milliseconds kRetryDelay{300};
    for (store::Mirror *mirror = &m_policyMirror; mirror;) {
        const QString key = mirror->listRequest().key;
        const auto listing = co_await readCurrent(m_store, key);
        if (listing || isMissingKey(listing.error())) {
            mirror->startFrom(listing);
            mirror = mirror == &m_policyMirror ? &m_calicoMirror : nullptr;
        } else {
            co_await sleepFor(kRetryDelay);
        }
    }
    while (!m_isCurrent) {
        const auto synced = co_await m_cache.sync();
        m_isCurrent = synced.has_value();
        if (!synced)
            co_await sleepFor(kRetryDelay);
    }
    Q_EMIT changed();
    co_return {};
}

void Sources::noteChange(const kube::Change &change)
{
    const kube::Key &key = change.object().key;
    if (key.kind == kube::Kind::Pod && change.after) {
        const Pod pod = readPod(change.after->json);
        if (std::exchange(m_pods[key], pod) == pod)
            return;
    } else if (key.kind == kube::Kind::Pod) {
        m_pods.remove(key);
    } else if (key.kind != kube::Kind::Namespace) {
        return;
    }
    Q_EMIT changed();
}

store::Mirror::Callbacks Sources::callbacksFor(const QString &root)
{
    const auto reset = [this, root](const store::Node *node) {
        removeBelow(root);
        if (node)
            put(*node);
        Q_EMIT changed();
    };
    const auto apply = [this, root](const store::Event &event) {
        if (store::isRemoval(event)) // perhaps of a directory above the root
            removeBelow(event.node.key.size() < root.size() ? root : event.node.key);
        else
            put(event.node);
        Q_EMIT changed();
    };
    return {reset, apply, {}};
}

void Sources::put(const store::Node &node)
{
    Keys keys;
    collectKeys(node, keys);
    if (node.key.startsWith(kCalicoRoot)) {
        m_calicoKeys.insert(keys);
        m_calico.reset();
        return;
    }
    for (auto key = keys.cbegin(); key != keys.cend(); ++key)
        m_policies.insert(key.key(), readNetworkPolicy(key.key(), key->bytes));
}

void Sources::removeBelow(const QString &key)
{
    const auto isBelow = [&key](const QString &each) {
        return each == key || each.startsWith(key + u'/');
    };
    m_policies.removeIf([&](decltype(m_policies)::iterator each) { return isBelow(each.key()); });
    if (m_calicoKeys.removeIf([&](Keys::iterator each) { return isBelow(each.key()); }) > 0)
        m_calico.reset();
}

bool Sources::hasNetworkPolicies() const
{
    return !m_policies.isEmpty() || !m_cache.state().all(kube::Kind::NetworkPolicy).empty();
}

const Calico &Sources::calico() const
{
    if (!m_calico)
        m_calico = readManagedCalico(m_calicoKeys);
    return *m_calico;
}

const Pod *Sources::find(const Pod &pod) const
{
    const auto found = m_pods.find({kube::Kind::Pod, pod.ns, pod.name});
    return found != m_pods.end() && found->uid == pod.uid ? &*found : nullptr;
}

Inputs Sources::inputs(const QMap<QString, Pod> &local) const
{
    Inputs inputs{local.values(), {}, m_policies.values(), calico()};
    QMap<Ipv4, QString> nodes;
    for (const Pod &pod : local)
        nodes.insert(pod.address, pod.node);
    // A pod's status may still have an address that is now another pod's.
    for (const Pod &pod : m_pods) {
        if (pod.address != 0 && !local.contains(pod.uid) && nodes.value(pod.address) != pod.node)
            inputs.pods.append(pod);
    }
    for (const auto &[key, object] : m_cache.state().all(kube::Kind::Namespace))
        inputs.namespaceLabels.insert(key.name, object->labels);
    return inputs;
}

} // namespace qd::policy
