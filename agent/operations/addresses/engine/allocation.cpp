// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/engine/allocation.h"

#include "agent/network/overlay/engine/json_object.h"
#include "agent/store/raft/check.h"

namespace qd::addresses {
namespace {

Result<void> checkStillPooled(const Table &table, const QString &name, const Pool &replacement)
{
    for (const Allocation &each : table.allocations) {
        if (each.pool == name && !replacement.contains(each.address))
            return fail(code::conflict, each.address + " is in use by " + each.owner);
    }
    return {};
}

QString poolWith(const Table &table, const QString &address)
{
    for (const Pool &pool : table.pools) {
        if (pool.contains(address))
            return pool.settings.name;
    }
    return {};
}

QString firstFreeAddress(const Pool &pool, const QSet<QString> &taken)
{
    for (const Range &range : pool.ranges) {
        for (Ipv4 address = range.first; address <= range.last; ++address) {
            // These are usually the addresses of a network and of its broadcasts.
            const bool isEdge = (address & 255) == 0 || (address & 255) == 255;
            if (QString text = network::formatIpv4(address); !isEdge && !taken.contains(text))
                return text;
        }
    }
    return {};
}

Result<QString>
chooseAddress(const Table &table, const QString &request, const QSet<QString> &taken)
{
    if (network::parseIpv4(request)) {
        if (poolWith(table, request).isEmpty())
            return fail(code::notFound, "No pool contains " + request);
        if (taken.contains(request))
            return fail(code::conflict, request + " is in use");
        return request;
    }
    if (!request.isEmpty() && !table.pools.contains(request))
        return fail(
            code::notFound, network::quoted(request) + " is neither a pool nor an IPv4 address");
    for (const Pool &pool : table.pools) {
        if (request.isEmpty() ? pool.settings.manual : pool.settings.name != request)
            continue;
        if (const QString address = firstFreeAddress(pool, taken); !address.isEmpty())
            return address;
    }
    if (request.isEmpty())
        return fail(code::limit, "No automatic pool has a free address");
    return fail(code::limit, "The pool " + request + " has no free address");
}

/// The indexes of the requests without an address. The namespace that has the fewest comes first.
QList<qsizetype> waitingInTurns(const QList<Allocation> &requests)
{
    QHash<QString, int> counts;
    const auto countOf = [&counts](const Allocation &each) -> int & {
        return counts[each.owner.section(u'/', 0, 1)];
    };
    for (const Allocation &each : requests)
        countOf(each) += each.address.isEmpty() ? 0 : 1;
    QMap<std::pair<int, qsizetype>, qsizetype> waiting;
    for (qsizetype i = 0; i < requests.size(); ++i) {
        if (requests.at(i).address.isEmpty() && requests.at(i).message.isEmpty())
            waiting.insert({countOf(requests.at(i))++, i}, i);
    }
    return waiting.values();
}

} // namespace

Result<void> setPool(Table &table, const Pool &pool)
{
    const QString &name = pool.settings.name;
    if (!table.pools.contains(name) && table.pools.size() >= kMaxPools)
        return fail(code::limit, QStringLiteral("A cluster has at most %1 pools").arg(kMaxPools));
    for (const Pool &other : std::as_const(table.pools)) {
        const auto overlaps = [&other](const Range &range) { return other.overlaps(range); };
        if (other.settings.name != name && std::ranges::any_of(pool.ranges, overlaps))
            return fail(code::conflict, "The ranges overlap the pool " + other.settings.name);
    }
    QD_TRY(checkStillPooled(table, name, pool));
    table.pools.insert(name, pool);
    return {};
}

Result<void> removePool(Table &table, const api::AddressPoolRemove &request)
{
    if (!table.pools.contains(request.name))
        return fail(code::notFound, "Unknown pool " + network::quoted(request.name));
    if (const auto unused = checkStillPooled(table, request.name, {}); !unused && !request.force)
        return fail(unused.error().during("Cannot remove the pool without --force"));
    table.pools.remove(request.name);
    return {};
}

void allocate(Table &table, QList<Allocation> requests, const QSet<QString> &nodeAddresses)
{
    QSet<QString> taken = nodeAddresses;
    const auto assign = [&](Allocation &each, const QString &address) {
        QD_INVARIANT(!taken.contains(address), "an address has one owner");
        each.address = address;
        each.pool = poolWith(table, address);
        taken.insert(address);
    };
    for (Allocation &each : requests) {
        const Allocation *old = table.find(each.owner);
        if (!old || !each.message.isEmpty() || taken.contains(old->address))
            continue;
        const QString pool = poolWith(table, old->address);
        if (!pool.isEmpty() &&
            (each.request.isEmpty() || each.request == pool || each.request == old->address))
            assign(each, old->address);
    }
    for (const bool isExact : {true, false}) {
        for (const qsizetype index : waitingInTurns(requests)) {
            Allocation &each = requests[index];
            if (network::parseIpv4(each.request).has_value() != isExact)
                continue;
            if (taken.size() - nodeAddresses.size() >= kMaxAddresses)
                each.message = QStringLiteral("A cluster has at most %1 floating addresses")
                                   .arg(kMaxAddresses);
            else if (const auto address = chooseAddress(table, each.request, taken))
                assign(each, *address);
            else
                each.message = address.error().text();
        }
    }
    std::stable_partition(requests.begin(), requests.end(), [](const Allocation &each) {
        return !each.address.isEmpty();
    });
    table.allocations = requests;
}

} // namespace qd::addresses
