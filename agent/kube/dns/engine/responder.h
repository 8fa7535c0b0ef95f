// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/dns/engine/zone.h"

/// DNS messages, through ldns.
namespace qd::kube::dns {

inline constexpr qsizetype kMaxQueryBytes = 1232;
/// Fits in one packet on any usual path, also through the overlay.
inline constexpr qsizetype kMaxUdpResponseBytes = 1232;
inline constexpr qsizetype kMaxMessageBytes = 65'535;

struct Request {
    QByteArray message;
    bool isTcp = false;
    quint64 random = 0; ///< for the order of records and the ID of a forwarded query
    Client client = {};
};

/// At most one is set. If neither is, the request gets no response.
struct Action {
    QByteArray response;
    QByteArray forward; ///< a query for the node's resolvers
};

/// If the action is to forward, call it again with the resolver's response as `upstream`, or with
/// an empty one if there was none.
Action respond(
    const Zone &zone, qint64 nowUs, const Request &request,
    const std::optional<QByteArray> &upstream = {});

/// Whether a resolver's response has the query's ID and is not a refusal or failure.
bool isUsableResponse(const QByteArray &query, const QByteArray &response);

/// For how long a usable response may be cached; 0 if it is truncated, answers another question, or
/// is negative without an SOA record.
quint32 cacheLifetime(const QByteArray &query, const QByteArray &response);
/// The response with its TTLs reduced by `seconds`.
QByteArray withAge(const QByteArray &response, quint32 seconds);

/// The first three name servers of resolv.conf, without the cluster's own.
QStringList parseResolvers(
    const QByteArray &resolvConf, const network::Subnet &services = network::kDefaultServiceRange);

} // namespace qd::kube::dns
