// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/peers.h"

namespace qd::images {

Task<QCborMap> callPeer(
    control::NodeLinks *links, const QString &node, const char *method, const QCborMap &params,
    int deadlineMs)
{
    return fromCallback<QCborMap>([=](const auto &done) {
        links->call(
            node, method, params, deadlineMs, [done, method](const Result<QCborMap> &reply) {
                const bool isUnknownMethod = !reply && reply.error().code == code::notFound &&
                                             reply.error().message.contains(QLatin1String(method));
                done(
                    isUnknownMethod
                        ? fail(code::unsupported, "its agent is too old to store images")
                        : reply);
            });
    });
}

QStringList peersOf(const control::NodeLookup &nodes)
{
    QStringList peers;
    for (const control::Member &member : nodes.members()) {
        if (member.nodeId != nodes.self())
            peers.append(member.nodeId);
    }
    return peers;
}

QStringList votingPeersOf(const control::NodeLookup &nodes)
{
    QStringList peers;
    for (const control::Member &member : nodes.members()) {
        if (member.nodeId != nodes.self() && !member.worker)
            peers.append(member.nodeId);
    }
    return peers;
}

} // namespace qd::images
