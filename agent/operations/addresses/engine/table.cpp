// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/engine/table.h"

#include "agent/network/overlay/engine/json_object.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/api/stored_record.h"

#include <QRegularExpression>

namespace qd::addresses {
namespace {

constexpr qsizetype kMaxRangesLength = 1024;
constexpr qint64 kMaxPoolSize = 65'536;
constexpr api::RecordFormat kFormat{"the floating addresses", 1, 1 << 20};
constexpr qsizetype kMaxRequestLength = 63;

struct StoredTable {
    QList<api::AddressPoolSet> pools;
    QList<Allocation> allocations;
    std::optional<QMap<QString, QString>> siteNodes = {}; ///< by pool, comma-separated
    QD_FIELDS(pools, allocations, siteNodes)
};

struct StoredClaim {
    QString request;
    QStringList nodes;
    int port = 0;
    QD_FIELDS(request, nodes, port)
};

Result<Range> parseRange(const QString &text)
{
    if (const auto subnet = network::parseSubnet(text)) {
        if (*subnet != subnet->masked())
            return invalid("The range " + text + " does not start at " + subnet->masked().text());
        return Range{subnet->address, Ipv4(subnet->address + subnet->size() - 1)};
    }
    const auto first = network::parseIpv4(text.section(u'-', 0, 0));
    const auto last = text.contains(u'-') ? network::parseIpv4(text.section(u'-', 1)) : first;
    if (!first || !last || *first > *last)
        return invalid(
            "Invalid range " + network::quoted(text) +
            "; expected 10.0.0.100, 10.0.0.100-10.0.0.119 or 10.0.0.96/28");
    return Range{*first, *last};
}

} // namespace

bool Pool::overlaps(const Range &range) const
{
    return std::ranges::any_of(ranges, [&](const Range &each) { return each.overlaps(range); });
}

bool Pool::contains(const QString &address) const
{
    const auto parsed = network::parseIpv4(address);
    return parsed && overlaps({*parsed, *parsed});
}

qint64 Pool::size() const
{
    qint64 count = 0;
    for (const Range &range : ranges)
        count += qint64(range.last) - range.first + 1;
    return count;
}

Result<Pool> parsePool(const api::AddressPoolSet &settings)
{
    if (!kube::isDnsLabel(settings.name) || settings.name == u"none")
        return invalid(
            "Invalid pool name " + network::quoted(settings.name) +
            "; use up to 63 lowercase letters, digits and hyphens, and not \"none\"");
    static const QRegularExpression device(QStringLiteral(R"(\A[A-Za-z0-9_.-]{0,15}\z)"));
    QD_TRY(require(
        device.match(settings.device).hasMatch(),
        "Invalid interface name " + network::quoted(settings.device)));
    QD_TRY(
        require(settings.ranges.size() <= kMaxRangesLength, "The ranges exceed 1,024 characters"));
    Pool pool{settings, {}};
    pool.settings.ranges = settings.ranges.simplified();
    for (const QString &part : pool.settings.ranges.split(u',')) {
        QD_TRY_ASSIGN(range, parseRange(part.trimmed()));
        QD_TRY(
            require(!pool.overlaps(*range), "The range " + part.trimmed() + " overlaps another"));
        pool.ranges.append(*range);
    }
    constexpr Range reserved[] = {
        {0, 0x00ffffff},
        {0x7f000000, 0x7fffffff},
        {0xa9fe0000, 0xa9feffff},
        {0xe0000000, 0xffffffff}};
    for (const Range &range : reserved)
        QD_TRY(require(
            !pool.overlaps(range),
            "A pool cannot have loopback, link-local, multicast or reserved addresses"));
    QD_TRY(require(pool.size() <= kMaxPoolSize, "A pool has at most 65,536 addresses"));
    return pool;
}

const Allocation *Table::find(const QString &owner) const
{
    const auto found = std::ranges::find(allocations, owner, &Allocation::owner);
    return found == allocations.end() ? nullptr : &*found;
}

QString Table::mode() const
{
    if (pools.isEmpty())
        return {};
    const auto isManual = [](const Pool &pool) { return pool.settings.manual; };
    return std::all_of(pools.begin(), pools.end(), isManual) ? "manual" : "auto";
}

Result<Table> parseTable(const QByteArray &json)
{
    if (json.isEmpty())
        return Table();
    QD_TRY_ASSIGN(stored, kFormat.decode<StoredTable>(json));
    Table table{{}, stored->allocations};
    for (const api::AddressPoolSet &settings : stored->pools) {
        auto pool = parsePool(settings);
        QD_TRY(pool);
        if (stored->siteNodes)
            pool->siteNodes =
                stored->siteNodes->value(settings.name).split(u',', Qt::SkipEmptyParts);
        table.pools.insert(settings.name, *pool);
    }
    return table;
}

QByteArray formatTable(const Table &table)
{
    // Pending requests come last. A Service that is cut off here still has its condition.
    StoredTable stored{{}, table.allocations.mid(0, 2 * kMaxAddresses)};
    QMap<QString, QString> siteNodes;
    for (const Pool &pool : table.pools) {
        stored.pools.append(pool.settings);
        if (!pool.siteNodes.isEmpty())
            siteNodes.insert(pool.settings.name, pool.siteNodes.join(u','));
    }
    if (!siteNodes.isEmpty())
        stored.siteNodes = siteNodes;
    return kFormat.encode(stored);
}

Allocation parseClaim(const QString &owner, const QByteArray &json)
{
    const auto claim = kFormat.decode<StoredClaim>(json);
    if (!claim)
        return {.owner = owner, .message = "Invalid claim: " + claim.error().text()};
    if (claim->port < 0 || claim->port > 65535 || claim->request.size() > kMaxRequestLength)
        return {.owner = owner, .message = "Invalid claim: its port or request is out of range"};
    return {owner, claim->request, claim->nodes.mid(0, kMaxCandidates), claim->port};
}

} // namespace qd::addresses
