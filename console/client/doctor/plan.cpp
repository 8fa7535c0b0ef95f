// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/doctor/plan.h"

namespace qd::doctor {
namespace {

constexpr int kDnsPort = 53;
constexpr int kApiServicePort = 443;

bool needsListener(const Node &client, const Node &server, const api::NodeListener &listener)
{
    if (listener.protocol == u"raft" || server.worker)
        return !client.worker;
    return true;
}

void planPortProbes(QList<Probe> &probes, const Group &group, qsizetype index)
{
    for (qsizetype peer = 0; peer < group.size(); ++peer) {
        if (peer == index || !group[peer].inspection)
            continue;
        for (const api::NodeListener &listener : group[peer].inspection->listeners) {
            if (needsListener(group[index].node, group[peer].node, listener))
                probes.append({Check::Ports, peer, {"port", listener.address, listener.port, {}}});
        }
    }
}

void planPodProbes(QList<Probe> &probes, const Group &group, qsizetype index)
{
    qsizetype peers = 0;
    for (qsizetype step = 1; step < group.size() && peers < kMaxPodPeers; ++step) {
        const qsizetype peer = (index + step) % group.size();
        const api::ProbePod *const pod = group[peer].pod();
        if (!pod || !pod->hasOverlay)
            continue;
        ++peers;
        for (const char *kind : {"echo", "tcp"})
            probes.append({Check::PodNetwork, peer, {kind, pod->address, pod->port, pod->id}});
    }
}

} // namespace

QList<Group> makeGroups(const QList<Node> &all, QList<Node> selected)
{
    const auto isReady = [](const Node &node) { return node.state == Node::State::Ready; };
    QList<Node> voters = all;
    voters.removeIf([](const Node &node) { return node.worker; });
    std::stable_partition(voters.begin(), voters.end(), isReady);
    voters = voters.mid(0, kMaxSharedVoters);
    selected.removeIf(
        [&voters](const Node &node) { return std::ranges::count(voters, node.id, &Node::id) > 0; });
    std::stable_partition(selected.begin(), selected.end(), std::not_fn(isReady));

    QList<Group> groups;
    const qsizetype step = kMaxGroupNodes - voters.size();
    for (qsizetype first = 0; first == 0 || first < selected.size(); first += step) {
        QList<Node> nodes = voters + selected.mid(first, step);
        std::sort(nodes.begin(), nodes.end(), [](const Node &a, const Node &b) {
            return a.name < b.name;
        });
        Group &group = groups.emplace_back();
        for (const Node &node : std::as_const(nodes))
            group.append({node});
    }
    return groups;
}

QList<Probe> planProbes(const Group &group, qsizetype index)
{
    QList<Probe> probes;
    planPortProbes(probes, group, index);
    const api::ProbePod *const pod = group[index].pod();
    if (pod && pod->hasOverlay)
        planPodProbes(probes, group, index);
    const api::NodeInspection &own = *group[index].inspection;
    if (!pod || own.dnsAddress.isEmpty())
        return probes;
    for (int i = 0; i < kServiceConnections; ++i)
        probes.append({Check::Services, -1, {"tcp", own.serviceAddress, kApiServicePort, {}}});
    for (const char *kind : {"dns", "tcp"})
        probes.append({Check::Dns, -1, {kind, own.dnsAddress, kDnsPort, own.serviceAddress}});
    return probes;
}

} // namespace qd::doctor
