// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/allocation.h"

#include <algorithm>

namespace qd::network {
namespace {

/// Choosing at random among several makes races between nodes rare.
constexpr qsizetype kMaxCandidates = 100;

QList<Subnet> freeSubnets(const NetworkConfig &config, QList<Subnet> taken)
{
    std::sort(taken.begin(), taken.end());
    const quint64 step = Subnet{0, config.subnetLength}.size();
    QList<Subnet> found;
    quint64 next = config.subnetMin;
    const auto collectBelow = [&](quint64 end) {
        for (; next + step <= end && next <= config.subnetMax && found.size() < kMaxCandidates;
             next += step)
            found.append({Ipv4(next), config.subnetLength});
    };
    for (const Subnet &subnet : std::as_const(taken)) {
        collectBelow(subnet.address);
        next = std::max(next, (subnet.address + subnet.size() + step - 1) / step * step);
    }
    collectBelow(quint64(1) << 32);
    return found;
}

/// The VTEP address identifies a node whose public address has changed.
bool hasOwnVtep(const Lease &lease, const LeaseHolder &own)
{
    return !own.vtepMac.isEmpty() && lease.holder.vtepMac == own.vtepMac;
}

/// Keys with different prefix lengths can overlap although each was created conditionally. The
/// older lease wins.
bool losesOverlap(const Lease &own, const QList<Lease> &others)
{
    return std::any_of(others.begin(), others.end(), [&own](const Lease &other) {
        return other.subnet.overlaps(own.subnet) && other.createdIndex < own.createdIndex;
    });
}

Result<Subnet> chooseSubnet(const LeaseRequest &request, const QList<Lease> &others, Random &random)
{
    const NetworkConfig &config = request.config;
    QList<Subnet> taken;
    for (const Lease &lease : others)
        taken.append(lease.subnet);
    if (const auto &previous = request.previous; previous && config.allows(*previous)) {
        const auto overlaps = [subnet = *previous](const Subnet &other) {
            return other.overlaps(subnet);
        };
        if (std::none_of(taken.cbegin(), taken.cend(), overlaps))
            return *previous;
    }
    QList<Subnet> candidates = freeSubnets(config, taken + request.avoided);
    if (candidates.isEmpty())
        candidates = freeSubnets(config, taken);
    if (candidates.isEmpty()) {
        return fail(
            code::limit,
            QStringLiteral("out of subnets: every /%1 from %2 to %3 is leased. Enlarge the range, "
                           "or delete unused leases")
                .arg(config.subnetLength)
                .arg(formatIpv4(config.subnetMin), formatIpv4(config.subnetMax)));
    }
    return candidates.at(qsizetype(random.below(candidates.size())));
}

} // namespace

Result<LeaseStep>
nextLeaseStep(const LeaseRequest &request, const QList<Lease> &leases, Random &random)
{
    using Kind = LeaseStep::Kind;
    QList<Lease> own;
    QList<Lease> others;
    // Once the VTEP address finds a lease, another one with this node's public address is that of
    // the node which had the address before.
    const bool knowsVtep = std::ranges::any_of(
        leases, [&request](const Lease &lease) { return hasOwnVtep(lease, request.holder); });
    for (const Lease &lease : leases) {
        const bool isOwn = knowsVtep && !lease.holder.vtepMac.isEmpty()
                               ? hasOwnVtep(lease, request.holder)
                               : lease.holder.publicIp == request.holder.publicIp;
        (isOwn ? own : others).append(lease);
    }

    // The best lease is valid, then a reservation, then the previous subnet.
    const auto rank = [&](const Lease &lease) {
        return std::tuple(
            request.config.allows(lease.subnet) && !losesOverlap(lease, others), !lease.expiresMs,
            lease.subnet == request.previous);
    };
    std::stable_sort(
        own.begin(), own.end(), [&](const Lease &a, const Lease &b) { return rank(a) > rank(b); });

    if (own.isEmpty() || !std::get<0>(rank(own.first()))) {
        QD_TRY_ASSIGN(subnet, chooseSubnet(request, others, random));
        // Release first: flanneld drops a node's forwarding entry when any of its leases ends.
        if (!own.isEmpty())
            return LeaseStep{Kind::Release, own.first()};
        return LeaseStep{Kind::Create, {*subnet, request.holder}};
    }
    if (own.size() > 1)
        return LeaseStep{Kind::Release, own.last()};

    Lease lease = own.first();
    const bool isDue = lease.expiresMs && *lease.expiresMs - request.renewMarginMs <= request.nowMs;
    const bool isCurrent = std::exchange(lease.holder, request.holder) == request.holder;
    return LeaseStep{isCurrent && !isDue ? Kind::Hold : Kind::Update, lease};
}

} // namespace qd::network
