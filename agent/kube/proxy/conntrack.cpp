// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/conntrack.h"

#include <QNetworkInterface>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>

namespace qd::kube::proxy {
namespace {

struct FlowScan {
    const UdpRoutes &routes;
    Ipv4 nodeIp;
    network::Subnet services;
    std::vector<std::unique_ptr<nf_conntrack, decltype(&nfct_destroy)>> stale;
    QList<QHostAddress> ownAddresses = QNetworkInterface::allAddresses();
};

int collectStaleFlow(nf_conntrack_msg_type, nf_conntrack *entry, void *data)
{
    auto &scan = *static_cast<FlowScan *>(data);
    const auto target = [entry](nf_conntrack_attr address, nf_conntrack_attr port) {
        return Target(
            ntohl(nfct_get_attr_u32(entry, address)), ntohs(nfct_get_attr_u16(entry, port)));
    };
    const UdpFlow flow{
        target(ATTR_ORIG_IPV4_DST, ATTR_ORIG_PORT_DST),
        target(ATTR_REPL_IPV4_SRC, ATTR_REPL_PORT_SRC)};
    const QHostAddress destination(flow.destination.first);
    const bool isOwn = !destination.isLoopback() && scan.ownAddresses.contains(destination);
    if (nfct_get_attr_u8(entry, ATTR_ORIG_L4PROTO) != IPPROTO_UDP ||
        !isStale(flow, scan.routes, isOwn ? flow.destination.first : scan.nodeIp, scan.services))
        return NFCT_CB_CONTINUE;
    scan.stale.emplace_back(entry, nfct_destroy);
    return NFCT_CB_STOLEN;
}

} // namespace

Result<void> deleteStaleFlows(const UdpRoutes &routes, Ipv4 nodeIp, const network::Subnet &services)
{
    const auto failure = [] {
        return fail(code::io, "Cannot delete stale UDP flows: " + qt_error_string(errno));
    };
    const std::unique_ptr<nfct_handle, decltype(&nfct_close)> handle(
        nfct_open(CONNTRACK, 0), nfct_close);
    if (!handle)
        return failure();
    FlowScan scan{routes, nodeIp, services, {}};
    const quint32 family = AF_INET;
    if (nfct_callback_register(handle.get(), NFCT_T_ALL, collectStaleFlow, &scan) != 0 ||
        nfct_query(handle.get(), NFCT_Q_DUMP, &family) != 0)
        return failure();
    for (const auto &entry : scan.stale) {
        if (nfct_query(handle.get(), NFCT_Q_DESTROY, entry.get()) != 0 && errno != ENOENT)
            return failure();
    }
    return {};
}

} // namespace qd::kube::proxy
