// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/engine/pool_site.h"

#include "agent/network/overlay/engine/json_object.h"
#include "shared/base/invalid.h"

namespace qd::addresses {
namespace {

constexpr int kMeshPrefixLength = 16;

Range rangeOf(const network::Subnet &subnet)
{
    const Ipv4 first = subnet.masked().address;
    return {first, Ipv4(first + subnet.size() - 1)};
}

/// Without single addresses, such as the floating ones that it holds.
QList<network::Subnet> lansOf(const api::MeshMember &member)
{
    QList<network::Subnet> lans;
    for (const QString &text : member.local) {
        if (const auto subnet = network::parseSubnet(text); subnet && subnet->length < 32)
            lans.append(*subnet);
    }
    return lans;
}

/// Addresses in the mesh are assigned in order, so the oldest site comes first. A pool that names
/// no site therefore stays where it is when another site joins.
QStringList siteNames(MeshMembers members)
{
    std::ranges::sort(
        members, {}, [](const api::MeshMember &each) { return network::parseIpv4(each.address); });
    QStringList names;
    for (const api::MeshMember &member : std::as_const(members)) {
        if (!member.site.isEmpty() && !names.contains(member.site))
            names += member.site;
    }
    return names;
}

QStringList possibleSites(const Pool &pool, const MeshMembers &members)
{
    MeshMembers attached = members;
    attached.removeIf([&pool](const api::MeshMember &member) {
        return std::ranges::none_of(lansOf(member), [&pool](const network::Subnet &lan) {
            return pool.overlaps(rangeOf(lan));
        });
    });
    return siteNames(attached.isEmpty() && !pool.settings.device.isEmpty() ? members : attached);
}

/// The present name of the site that the pool was given.
QString namedSite(const Pool &pool, const MeshMembers &members)
{
    MeshMembers known = members;
    known.removeIf(
        [&pool](const auto &member) { return !pool.siteNodes.contains(member.machineId); });
    const QStringList names = siteNames(known);
    const QString given = pool.settings.site.value_or(QString());
    return names.isEmpty() || names.contains(given) ? given : names.first();
}

} // namespace

void followSite(Pool &pool, const MeshMembers &members)
{
    if (!pool.settings.site)
        return;
    const QString site = namedSite(pool, members);
    pool.settings.site = site;
    // A known node stays while it is a member: the nodes report a new name one by one.
    QStringList nodes;
    for (const api::MeshMember &member : members) {
        if (member.site == site || pool.siteNodes.contains(member.machineId))
            nodes += member.machineId;
    }
    nodes.sort();
    pool.siteNodes = nodes;
}

Result<void> checkOnMesh(const Pool &pool, const MeshMembers &members)
{
    const std::optional<QString> &site = pool.settings.site;
    if (members.isEmpty())
        return require(!site, "The cluster has no mesh, and so no sites");
    if (const QStringList known = siteNames(members); site && !known.contains(*site))
        return invalid(
            "Unknown site " + network::quoted(*site) + ". Available: " + known.join(u", "));
    if (const QStringList possible = possibleSites(pool, members); !site && possible.size() > 1)
        return invalid(
            "The pool fits several sites. Choose one with --site: " + possible.join(u", "));
    for (const api::MeshMember &member : members) {
        const auto inner = network::parseIpv4(member.address);
        if (inner && pool.overlaps(rangeOf({*inner, kMeshPrefixLength})))
            return invalid("The ranges overlap the mesh's network. Use addresses of a LAN");
        for (const network::Subnet &lan : lansOf(member)) {
            if ((!site || *site == member.site) && pool.overlaps({lan.address, lan.address}))
                return invalid(network::formatIpv4(lan.address) + " is the address of a node");
        }
    }
    return {};
}

QString siteObstacle(const Pool &pool, const MeshMembers &members, const QString &machineId)
{
    const auto own = std::ranges::find(members, machineId, &api::MeshMember::machineId);
    const QString site =
        pool.settings.site ? namedSite(pool, members) : possibleSites(pool, members).value(0);
    if (own == members.end() || site.isEmpty() || own->site == site)
        return {};
    if (!siteNames(members).contains(site))
        return "the site " + site + " has no node left";
    return "it is not in the pool's site, " + site;
}

} // namespace qd::addresses
