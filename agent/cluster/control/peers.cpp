// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/peers.h"

#include "shared/net/rpc/unknown_method.h"

namespace qd::control {

Task<QCborMap> callPeer(
    NodeLinks *links, const QString &node, const char *method, const QCborMap &params,
    int deadlineMs)
{
    return fromCallback<QCborMap>([=](const auto &done) {
        links->call(node, method, params, deadlineMs, [done](const Result<QCborMap> &reply) {
            // A worker lacks some methods. That must not look like a missing object.
            const bool lacksIt = !reply && rpc::isUnknownMethod(reply.error());
            done(lacksIt ? fail(Error(reply.error()).as(code::unsupported)) : reply);
        });
    });
}

QStringList peersOf(const NodeLookup &nodes)
{
    QStringList peers;
    for (const Member &member : nodes.members()) {
        if (member.nodeId != nodes.self())
            peers.append(member.nodeId);
    }
    return peers;
}

QStringList votingPeersOf(const NodeLookup &nodes)
{
    QStringList peers;
    for (const Member &member : nodes.members()) {
        if (member.nodeId != nodes.self() && !member.worker)
            peers.append(member.nodeId);
    }
    return peers;
}

} // namespace qd::control
