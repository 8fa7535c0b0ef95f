// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_links.h"
#include "agent/cluster/control/node_lookup.h"
#include "shared/async/run_each.h"
#include "shared/protocol/api/method.h"

namespace qd::control {

/// For calls that take as long as a transfer. The link's pings detect a lost node.
inline constexpr int kNoDeadline = 0;
inline constexpr int kPeerDeadlineMs = 60'000;

Task<QCborMap> callPeer(
    NodeLinks *links, const QString &node, const char *method, const QCborMap &params,
    int deadlineMs);

template <class Reply>
Task<Reply> decodeReply(Task<QCborMap> call)
{
    QD_CO_TRY_ASSIGN(reply, co_await call);
    co_return api::fromCbor<Reply>(*reply);
}

template <class Request, class Reply>
Task<Reply> callPeer(
    const NodeLookup &nodes, const QString &node, const api::Method<Request, Reply> &method,
    const Request &request, int deadlineMs)
{
    return decodeReply<Reply>(
        callPeer(&nodes.links(), node, method.name, api::toMap(request), deadlineMs));
}

/// Calls the nodes concurrently. `here`, if given, replaces the call to this node.
template <class Request, class Reply>
Task<KeyedResults<QString, Reply>> callEach(
    const NodeLookup &nodes, const QStringList &ids, const api::Method<Request, Reply> &method,
    const Request &request, int deadlineMs,
    const std::type_identity_t<std::function<Task<Reply>()>> &here = {})
{
    return runEach<Reply>(ids, [=](const QString &id) {
        return here && id == nodes.self() ? here()
                                          : callPeer(nodes, id, method, request, deadlineMs);
    });
}

/// The machine IDs of the other members.
QStringList peersOf(const NodeLookup &nodes);
/// The same without the workers.
QStringList votingPeersOf(const NodeLookup &nodes);

} // namespace qd::control
