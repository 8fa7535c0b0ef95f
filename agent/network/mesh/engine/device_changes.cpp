// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/engine/device_changes.h"

namespace qd::mesh {

DeviceDump parseDump(const QByteArray &text)
{
    QStringList lines = QString::fromLatin1(text).remove("(none)").split(u'\n');
    const QStringList device = lines.takeFirst().split(u'\t');
    DeviceDump dump{device.value(1), device.value(2).toInt()};
    for (const QString &line : std::as_const(lines)) {
        const QStringList fields = line.split(u'\t');
        QStringList allowed = fields.value(3).split(u',', Qt::SkipEmptyParts);
        allowed.sort();
        if (!line.isEmpty())
            dump.peers.insert(fields.first(), {fields.value(2), allowed});
    }
    return dump;
}

bool carriesVisitors(const DeviceDump &dump, const DevicePlan &plan, const PeerPlan &peer)
{
    const bool doesAlready = dump.peers.value(peer.publicKey).allowed.contains(u"0.0.0.0/0");
    return peer.isEntry && plan.confinesEntry.value_or(doesAlready);
}

QStringList
peerChanges(const DeviceDump &dump, const DevicePlan &plan, const QMap<Subnet, Ipv4> &pods)
{
    QMap<Ipv4, QStringList> allowed;
    for (const PeerPlan &peer : plan.peers) {
        allowed[peer.address] << Subnet{linkAddress(peer.address), 32}.text();
        if (carriesVisitors(dump, plan, peer))
            allowed[peer.address] << "0.0.0.0/0";
        for (const Subnet &range : pods.keys(peer.address) + QList{Subnet{peer.address, 32}})
            allowed[peer.relay != 0 ? peer.relay : peer.address] << range.text();
    }
    QStringList words;
    QMap<QString, DeviceDump::Peer> surplus = dump.peers;
    for (const PeerPlan &peer : plan.peers) {
        const DeviceDump::Peer present = surplus.take(peer.publicKey);
        QStringList ranges = allowed.value(peer.address);
        ranges.sort();
        QStringList changes;
        const QString endpoint = plan.dials.value(
            peer.address, present.endpoint.isEmpty() ? peer.lastEndpoint : present.endpoint);
        if (endpoint != present.endpoint)
            changes << "endpoint" << endpoint;
        // The keepalive holds a NAT's mapping while the agent is stopped.
        if (ranges != present.allowed)
            changes << "allowed-ips" << ranges.join(u',') << "persistent-keepalive"
                    << "20";
        if (!changes.isEmpty())
            words << "peer" << peer.publicKey << changes;
    }
    for (const QString &key : surplus.keys())
        words << "peer" << key << "remove";
    return words;
}

} // namespace qd::mesh
