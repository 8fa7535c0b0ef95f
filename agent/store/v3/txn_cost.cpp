// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/txn_cost.h"

#include "agent/store/v3/requests.h"

#include <algorithm>
#include <map>

namespace qd::kv {
namespace {

/// Comparing this many bytes takes about as long as examining a key.
constexpr size_t kComparedBytesPerStep = 1024;
constexpr size_t kCopiedBytesPerStep = 256;
constexpr qint64 kSortFactor = 8;

/// What one comparison or operation does with each key of its range.
struct Scan {
    KeyRange range;
    qint64 revision = 0;   ///< 0: the current one
    size_t valueBytes = 0; ///< the most that it compares or copies of a value
    size_t bytesPerStep = kComparedBytesPerStep;
    qint64 factor = 1;

    qint64 steps(std::string_view key, size_t valueSize) const
    {
        return factor * qint64(1 + (key.size() + std::min(valueSize, valueBytes)) / bytesPerStep);
    }
};

Scan scanOf(const RangeRequest &range)
{
    using Target = RangeRequest::SortTarget;
    const bool sorts =
        range.sortTarget != Target::Key || range.sortOrder == RangeRequest::SortOrder::Descend;
    return {
        .range = rangeOf(range),
        .revision = range.revision,
        .valueBytes = range.sortTarget == Target::Value ? SIZE_MAX : 0,
        .factor = sorts ? kSortFactor : 1};
}

struct TxnScans {
    std::vector<Scan> scans;
    std::multimap<std::string_view, size_t> puts; ///< the sizes of their values, by key

    void add(const TxnRequest &txn)
    {
        for (const Compare &compare : txn.compare)
            scans.push_back({rangeOf(compare), 0, size_t(compare.value.size())});
        for (const auto *branch : {&txn.success, &txn.failure}) {
            for (const RequestOp &op : *branch)
                add(op);
        }
    }
    void add(const RequestOp &op)
    {
        if (op.txn)
            add(*op.txn);
        if (op.range)
            scans.push_back(scanOf(*op.range));
        if (op.deleteRange)
            scans.push_back({rangeOf(*op.deleteRange)});
        if (op.put)
            puts.emplace(viewOf(op.put->key), op.put->value.size());
        if (op.put && op.put->ignoreValue)
            scans.push_back({{viewOf(op.put->key), {}}, 0, SIZE_MAX, kCopiedBytesPerStep});
    }

    /// Includes the keys that the Txn itself puts. Stops above `limit`.
    qint64 steps(const History &history, const Scan &scan, qint64 limit) const
    {
        qint64 steps = 0;
        history.forEachNewest(scan.range, [&](const Record *record) {
            for (; record && scan.revision > 0 && record->modRevision > scan.revision;
                 record = record->previous)
                ++steps;
            steps += record ? scan.steps(record->key(), record->size) : 0;
            return steps <= limit;
        });
        for (auto at = puts.lower_bound(scan.range.key);
             steps <= limit && at != puts.end() && scan.range.contains(at->first); ++at)
            steps += scan.steps(at->first, at->second);
        return steps;
    }
};

} // namespace

Result<TxnCost> checkTxnCost(const History &history, const TxnRequest &txn)
{
    TxnScans all;
    all.add(txn);
    TxnCost cost{.puts = std::ssize(all.puts)};
    qint64 costliest = 0;
    for (const Scan &scan : all.scans) {
        const qint64 left = kMaxTxnSteps - cost.steps;
        const qint64 limit = costliest <= left ? std::numeric_limits<qint64>::max() : left;
        const qint64 steps = all.steps(history, scan, limit);
        cost.steps += std::min(steps, costliest);
        cost.intervals += scan.range.end.empty() ? 0 : 1;
        costliest = std::max(costliest, steps);
        if (cost.steps > kMaxTxnSteps)
            return etcdError("txn would examine more than 250000 keys, so the txn was not applied; "
                             "use fewer or smaller ranges in it");
    }
    return cost;
}

} // namespace qd::kv
