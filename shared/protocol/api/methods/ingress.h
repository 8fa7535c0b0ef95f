// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/ingress.h"

namespace qd::api {

/// An omitted field keeps its current value.
struct IngressEnable {
    std::optional<QStringList> nodes; ///< names or machine IDs; empty: all voters
    std::optional<QString> address;   ///< a pool or an IP address; empty: no floating address
    std::optional<int> httpPort;
    std::optional<int> httpsPort;
    std::optional<QStringList> classes;        ///< served in addition to the ingress's own
    std::optional<QStringList> trustedProxies; ///< IP addresses or ranges
    std::optional<bool> proxyProtocol;         ///< they send it instead of X-Forwarded-For
    std::optional<bool> ipv6;                  ///< it also listens on the nodes' IPv6 addresses
    QD_FIELDS(nodes, address, httpPort, httpsPort, classes, trustedProxies, proxyProtocol, ipv6)
};

struct IngressStatus {
    IngressSettings settings;
    QList<IngressNode> nodes;
    bool ready = false; ///< every node serves the current routes, and there is an address
    QStringList warnings;
    QStringList classes = {};
    QStringList trustedProxies = {};
    bool proxyProtocol = false;
    std::optional<bool> ipv6 = {};
    QD_FIELDS(settings, nodes, ready, warnings, classes, trustedProxies, proxyProtocol, ipv6)
};

struct IngressPorts {
    QList<int> ports; ///< empty: check nothing, and only report the level
    std::optional<bool> ipv6 = {};
    QD_FIELDS(ports, ipv6)
};

struct IngressSupport {
    int level = 0; ///< always 2, which a voter of 0.5 requires
    QD_FIELDS(level)
};

/// Since HAProxy was last reloaded.
struct RouteTraffic {
    QString routes; ///< the hosts and paths that share a backend, separated by spaces
    qint64 requests = 0;
    qint64 clientErrors = 0; ///< status 4xx
    qint64 serverErrors = 0; ///< status 5xx
    qint64 latencyMs = 0;    ///< until the response's headers; the mean of recent requests
    QD_FIELDS(routes, requests, clientErrors, serverErrors, latencyMs)
};

struct IngressTraffic {
    QList<RouteTraffic> items;
    QStringList warnings = {};
    QD_FIELDS(items, warnings)
};

inline constexpr Method<IngressEnable, IngressStatus> kIngressEnable{
    "ingress.enable", Access::Admin, "Start or change the ingress, and wait up to 20 s for it."};
inline constexpr Method<NoParameters, void> kIngressDisable{
    "ingress.disable", Access::Admin, "Stop the ingress. Ingresses and Secrets are kept."};
inline constexpr Method<NoParameters, IngressStatus> kIngressStatus{
    "ingress.status", Access::Viewer, "Get the ingress's settings and its state on each node."};
inline constexpr Method<NoParameters, Items<IngressRoute>> kIngressRouteList{
    "ingress.routes", Access::Viewer, "List the routes of Ingresses and units."};
inline constexpr Method<NoParameters, IngressTraffic> kIngressTraffic{
    "ingress.traffic", Access::Viewer, "Get the requests, errors and latency of the routes."};
inline constexpr Method<NoParameters, IngressTraffic> kNodeIngressTraffic{
    "nodeingress.traffic", Access::Node, "Get this node's part of ingress.traffic.", Effect::Read};
inline constexpr Method<IngressPorts, IngressSupport> kNodeIngressCheck{
    "nodeingress.check", Access::Node, "Check that this node can run the ingress.", Effect::Read};

inline constexpr Collection<IngressSettings> kIngressSettings{
    "ingressSettings", "id", "The settings and addresses of the ingress, in one row."};
inline constexpr Collection<IngressRoute> kIngressRoutes{
    "ingressRoutes", "id", "The routes of Ingresses and units."};
inline constexpr Collection<IngressNode> kIngressProxies{
    "ingressProxies", "node", "The state of the ingress on each of its nodes."};
inline constexpr Collection<IngressNode> kNodeIngressProxies{
    "nodeIngressProxies", "node", "The state of the ingress on the connected node."};

} // namespace qd::api
