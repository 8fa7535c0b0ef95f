// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/ledger.h"

#include "agent/kube/scheduling/engine/sites.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

#include <algorithm>

namespace qd::kube::scheduling {
namespace {

template <class Map>
void addTo(Map &counts, const typename Map::key_type &key, qint64 amount)
{
    if ((counts[key] += amount) == 0)
        counts.remove(key);
}

void readNode(NodeAccount &account, const QJsonObject &node)
{
    account.traits = NodeTraits::of(node);
    if (!isConditionTrue(node, QStringLiteral("Ready")) &&
        !account.traits.taints.contains(Taint{kUnreachableTaint, {}, kNoSchedule}))
        account.traits.taints.append(Taint{kNotReadyTaint, {}, kNoSchedule});
    account.unschedulable = boolAt(node, "spec.unschedulable");

    QJsonObject amounts = objectAt(node, "status.allocatable");
    if (amounts.isEmpty())
        amounts = objectAt(node, "status.capacity");
    // Below the cap on requests, so that a capped request fits nowhere.
    const auto limited = [](qint64 amount) {
        return std::clamp<qint64>(amount, 0, kMaxAmount - 1);
    };
    account.machine.capacity = {
        limited(unitsOf(amounts.take(u"memory"))), limited(milliOf(amounts.take(u"cpu")))};
    account.maxPods = unitsOf(amounts.take(u"pods"));
    account.otherCapacity.clear();
    for (auto it = amounts.begin(); it != amounts.end(); ++it)
        account.otherCapacity.insert(it.key(), limited(unitsOf(it.value())));
}

} // namespace

void Ledger::apply(const Change &change)
{
    if (change.kind() == Kind::Node)
        applyNode(change.object().key.name, change.after.get());
    else if (change.kind() == Kind::Pod)
        applyPod(change);
    else if (change.kind() == Kind::Namespace)
        applyNamespace(change.object().key.name, change.after.get());
}

void Ledger::applyNamespace(const QString &name, const Object *ns)
{
    if (ns)
        m_namespaces[name] = ns->labels;
    else
        m_namespaces.erase(name);
    for (const auto &entry : m_counters) {
        const auto counter = entry.second.lock();
        if (!counter || !counter->filter.namespaceSelector)
            continue;
        const bool isSelected = ns && counter->filter.namespaceSelector->matches(ns->labels);
        if (isSelected != counter->filter.selectedNamespaces.contains(name)) {
            recount(*counter);
            m_news.mayFit = true;
        }
    }
}

void Ledger::recount(PodCounter &counter) const
{
    if (PodFilter &filter = counter.filter; filter.namespaceSelector) {
        filter.selectedNamespaces.clear();
        for (const auto &[name, labels] : m_namespaces) {
            if (filter.namespaceSelector->matches(labels))
                filter.selectedNamespaces.insert(name);
        }
    }
    counter.matching.clear();
    counter.terminating.clear();
    for (const Placed &placed : m_placed)
        countIn(counter, placed, 1);
}

void Ledger::applyNode(const QString &name, const Object *node)
{
    NodeAccount &account = m_nodes[name];
    account.version = ++m_lastVersion;
    const QString machineId = node ? machineIdOf(node->json) : QString();
    if (const QString previous = std::exchange(account.machine.id, machineId);
        previous != machineId) {
        if (m_members.value(previous) == name)
            m_members.remove(previous);
        m_news.machines += {previous, machineId};
        m_news.machines.remove(QString());
        account.units = {};
        account.machine.cordoned = false;
    }
    if (!machineId.isEmpty())
        m_members.insert(machineId, name);
    if (node && node->labels.contains(kFoundSiteLabel))
        m_meshNodes.insert(name);
    else
        m_meshNodes.remove(name);
    account.exists = node != nullptr;
    if (node)
        readNode(account, node->json);
    m_news.mayFit = true;
    dropIfUnused(name);
}

void Ledger::applyPod(const Change &change)
{
    const Object *pod = change.after.get();
    if (change.before && (!pod || pod->uid != change.before->uid))
        release(change.before->uid);
    if (!pod || pod->nodeName.isEmpty())
        return;
    if (isPodTerminal(pod->json))
        return release(pod->uid);

    const auto known = m_placed.find(pod->uid);
    if (known != m_placed.end() && known->nodeName == pod->nodeName &&
        known->deleting == pod->deleting && known->controllerUid == pod->controllerUid &&
        known->labels == pod->labels) {
        known->assumed = false;
        return;
    }
    release(pod->uid);
    place(*pod, pod->nodeName, false);
}

void Ledger::assume(const Object &pod, const QString &nodeName)
{
    place(pod, nodeName, true);
}

void Ledger::forget(const QString &uid)
{
    if (const auto known = m_placed.constFind(uid); known != m_placed.cend() && known->assumed)
        release(uid);
}

void Ledger::place(const Object &pod, const QString &nodeName, bool assumed)
{
    Placed placed{
        nodeName,
        pod.key.ns,
        pod.labels,
        pod.controllerUid,
        pod.deleting,
        assumed,
        Footprint::of(pod.json),
        countedRulesOf(pod),
        integerAt(pod.json, "spec.priority")};
    addTo(m_priorities, placed.priority, 1);
    count(placed, 1);
    m_placed.insert(pod.uid, placed);
    m_news.podsAdded = true;
}

void Ledger::release(const QString &uid)
{
    if (!m_placed.contains(uid))
        return;
    const Placed placed = m_placed.take(uid);
    addTo(m_priorities, placed.priority, -1);
    count(placed, -1);
    dropIfUnused(placed.nodeName);
    m_news.mayFit = true;
}

void Ledger::count(const Placed &pod, int sign)
{
    NodeAccount &node = m_nodes[pod.nodeName];
    const Footprint &footprint = pod.footprint;
    node.version = ++m_lastVersion;
    node.pods += sign;
    node.machine.podRequests.cpu += sign * footprint.requests.cpu;
    node.machine.podRequests.memory += sign * footprint.requests.memory;
    for (auto it = footprint.otherRequests.begin(); it != footprint.otherRequests.end(); ++it)
        addTo(node.otherRequests, it.key(), sign * it.value());
    for (const HostPort &port : footprint.hostPorts) {
        if (sign > 0)
            node.hostPorts.append(port);
        else
            node.hostPorts.removeOne(port);
    }
    for (const Key &claim : footprint.claims) {
        addTo(m_claimUsers[claim], pod.nodeName, sign);
        if (m_claimUsers[claim].isEmpty())
            m_claimUsers.erase(claim);
    }
    if (!pod.controllerUid.isEmpty() && !pod.deleting)
        addTo(node.replicas, pod.controllerUid, sign);
    if (!node.machine.id.isEmpty())
        m_news.machines.insert(node.machine.id);

    for (const CountedRule &counted : pod.rules) {
        if (counted.rule.type == TopologyRule::Type::AntiAffinity)
            addTo(counted.counter->repelling[counted.rule.topologyKey], pod.nodeName, sign);
    }
    std::erase_if(m_counters, [](const auto &entry) { return entry.second.expired(); });
    for (const auto &entry : m_counters)
        countIn(*entry.second.lock(), pod, sign);
}

void Ledger::countIn(PodCounter &counter, const Placed &pod, int sign)
{
    if (!counter.filter.matches(pod.ns, pod.labels))
        return;
    addTo(counter.matching, pod.nodeName, sign);
    if (pod.deleting)
        addTo(counter.terminating, pod.nodeName, sign);
}

void Ledger::dropIfUnused(const QString &nodeName)
{
    if (const NodeAccount &node = m_nodes[nodeName]; !node.exists && node.pods == 0)
        m_nodes.erase(nodeName);
}

void Ledger::setUnits(const QString &machineId, const fleet::Tenants &units, bool cordoned)
{
    const auto found = m_nodes.find(m_members.value(machineId));
    if (found == m_nodes.end())
        return;
    NodeAccount &node = found->second;
    if (node.units.uses() == units.uses() && node.units.weight() == units.weight() &&
        node.machine.cordoned == cordoned)
        return;
    node.units.insert(
        QString(), fleet::Requirements{.uses = units.uses(), .weight = units.weight()});
    node.machine.cordoned = cordoned;
    node.version = ++m_lastVersion;
    m_news.mayFit = true;
}

fleet::Resources Ledger::podRequestsOn(const QString &machineId) const
{
    const auto found = m_nodes.find(m_members.value(machineId));
    return found == m_nodes.end() ? fleet::Resources() : found->second.machine.podRequests;
}

QList<CountedRule> Ledger::countedRulesOf(const Object &pod)
{
    QList<CountedRule> rules;
    for (const TopologyRule &rule : topologyRulesOf(pod)) {
        std::weak_ptr<PodCounter> &known = m_counters[rule.filter.id()];
        std::shared_ptr<PodCounter> counter = known.lock();
        if (!counter) {
            known = counter = std::make_shared<PodCounter>();
            counter->filter = rule.filter;
            recount(*counter);
        }
        rules.append(CountedRule{rule, counter});
    }
    return rules;
}

std::vector<const PodCounter *> Ledger::repellersOf(const Object &pod) const
{
    std::vector<const PodCounter *> repellers;
    for (const auto &entry : m_counters) {
        const auto counter = entry.second.lock();
        if (counter && !counter->repelling.isEmpty() &&
            counter->filter.matches(pod.key.ns, pod.labels))
            repellers.push_back(counter.get());
    }
    return repellers;
}

Ledger::Trial::~Trial()
{
    for (const Placed &pod : m_added)
        m_ledger.count(pod, -1);
    for (const QString &uid : std::as_const(m_absent))
        m_ledger.count(m_ledger.m_placed[uid], 1);
    m_ledger.m_news = m_news;
}

void Ledger::Trial::add(
    const Object &pod, const QString &nodeName, const Footprint &footprint,
    const QList<CountedRule> &rules)
{
    Q_ASSERT(m_ledger.m_nodes.contains(nodeName) && !m_ledger.isPlaced(pod.uid));
    m_added.push_back(
        {nodeName, pod.key.ns, pod.labels, pod.controllerUid, false, true, footprint, rules});
    m_ledger.count(m_added.back(), 1);
}

void Ledger::Trial::setAbsent(const QString &uid, bool isAbsent)
{
    Q_ASSERT(m_ledger.isPlaced(uid) && m_absent.contains(uid) != isAbsent);
    m_ledger.count(m_ledger.m_placed[uid], isAbsent ? -1 : 1);
    if (isAbsent)
        m_absent.insert(uid);
    else
        m_absent.remove(uid);
}

} // namespace qd::kube::scheduling
