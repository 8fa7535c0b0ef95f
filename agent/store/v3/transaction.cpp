// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/transaction.h"

#include "agent/store/v3/requests.h"

#include <algorithm>
#include <numeric>

namespace qd::kv {
namespace {

std::strong_ordering compareOperand(const Record &record, const Compare &compare)
{
    switch (compare.target) {
    case Compare::Target::Version:
        return record.version() <=> compare.version;
    case Compare::Target::Create:
        return record.createRevision() <=> compare.createRevision;
    case Compare::Target::Mod:
        return record.modRevision <=> compare.modRevision;
    case Compare::Target::Value:
        return record.value() <=> viewOf(compare.value);
    case Compare::Target::Lease:
        return record.lease() <=> compare.lease;
    }
    return std::strong_ordering::equal;
}

bool satisfies(const Record &record, const Compare &compare)
{
    const std::strong_ordering order = compareOperand(record, compare);
    switch (compare.result) {
    case Compare::Result::Equal:
        return std::is_eq(order);
    case Compare::Result::Greater:
        return std::is_gt(order);
    case Compare::Result::Less:
        return std::is_lt(order);
    case Compare::Result::NotEqual:
        return std::is_neq(order);
    }
    return true;
}

bool sortsBefore(const Record &a, const Record &b, RangeRequest::SortTarget target)
{
    switch (target) {
    case RangeRequest::SortTarget::Version:
        return a.version() < b.version();
    case RangeRequest::SortTarget::Create:
        return a.createRevision() < b.createRevision();
    case RangeRequest::SortTarget::Mod:
        return a.modRevision < b.modRevision;
    case RangeRequest::SortTarget::Value:
        return a.value() < b.value();
    case RangeRequest::SortTarget::Key:
        break;
    }
    return a.key() < b.key();
}

/// A bound of 0 is absent.
bool isWithin(qint64 revision, qint64 min, qint64 max)
{
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
}

bool passesFilters(const Record &record, const RangeRequest &request)
{
    return isWithin(record.modRevision, request.minModRevision, request.maxModRevision) &&
           isWithin(record.createRevision(), request.minCreateRevision, request.maxCreateRevision);
}

/// Whether the limit can be applied in key order. etcd does so for a sort target without an order.
bool limitsBeforeSorting(const RangeRequest &request)
{
    using Order = RangeRequest::SortOrder;
    if (request.sortTarget == RangeRequest::SortTarget::Key)
        return request.sortOrder != Order::Descend;
    return request.sortOrder == Order::None && request.minModRevision == 0 &&
           request.maxModRevision == 0 && request.minCreateRevision == 0 &&
           request.maxCreateRevision == 0;
}

} // namespace

Result<void> checkRevision(const History &history, qint64 revision)
{
    if (revision > history.revision())
        return etcdError("mvcc: required revision is a future revision");
    if (revision > 0 && revision < history.compacted())
        return etcdError("mvcc: required revision has been compacted");
    return {};
}

Result<void> Transaction::check(const PutRequest &request) const
{
    if (request.lease != 0 && !m_leases.find(request.lease))
        return etcdError("requested lease not found");
    if ((request.ignoreValue || request.ignoreLease) && !m_history.find(viewOf(request.key)))
        return etcdError("key not found");
    return {};
}

Result<void> Transaction::check(const TxnRequest &request)
{
    const bool succeeded =
        std::all_of(request.compare.begin(), request.compare.end(), [this](const Compare &compare) {
            return holds(compare);
        });
    m_path.push_back(succeeded);
    for (const RequestOp &op : succeeded ? request.success : request.failure) {
        auto checked = op.range ? check(*op.range)
                       : op.put ? check(*op.put)
                       : op.txn ? check(*op.txn)
                                : Result<void>();
        QD_TRY(checked);
        // Also without m_wantsResponse: every member must reach the same decision.
        reserveResponse(op);
        if (m_responseBytes > kMaxTxnResponseBytes)
            return etcdError("txn response would exceed 32 MiB, so the txn was not applied; read "
                             "fewer keys in it, or use a range request");
    }
    return {};
}

void Transaction::reserveResponse(const RequestOp &op)
{
    if (op.range)
        m_responseBytes += maxResponseBytes(*op.range);
    if (op.deleteRange && op.deleteRange->prevKv)
        m_responseBytes += maxResponseBytes({op.deleteRange->key, op.deleteRange->rangeEnd});
    if (!op.put)
        return;
    if (op.put->prevKv)
        m_responseBytes += maxResponseBytes({op.put->key});
    const std::string_view key = viewOf(op.put->key);
    m_putSizes[key] = op.put->ignoreValue ? m_history.find(key)->size : op.put->value.size();
}

/// Earlier deletes are ignored, and a limit is assumed to select the largest keys.
size_t Transaction::maxResponseBytes(const RangeRequest &request) const
{
    constexpr size_t kBytesPerKey = 128;
    if (request.countOnly)
        return 0;
    std::vector<size_t> sizes;
    const auto add = [&](std::string_view key, size_t valueSize) {
        sizes.push_back(kBytesPerKey + key.size() + (request.keysOnly ? 0 : valueSize));
    };
    const KeyRange range = rangeOf(request);
    const bool isCurrent = request.revision <= 0;
    m_history.forEach(
        range, isCurrent ? m_history.revision() : request.revision, [&](const Record &record) {
            if (passesFilters(record, request))
                add(record.key(), record.size);
        });
    for (auto at = m_putSizes.lower_bound(range.key);
         isCurrent && at != m_putSizes.end() && range.contains(at->first); ++at)
        add(at->first, at->second);
    auto end = sizes.end();
    if (request.limit > 0 && request.limit < std::ssize(sizes)) {
        end = sizes.begin() + request.limit;
        std::nth_element(sizes.begin(), end, sizes.end(), std::greater<>());
    }
    return std::accumulate(sizes.begin(), end, size_t(0));
}

bool Transaction::holds(const Compare &compare) const
{
    bool found = false;
    bool all = true;
    m_history.forEach(rangeOf(compare), m_history.revision(), [&](const Record &record) {
        found = true;
        all = satisfies(record, compare);
        return all;
    });
    return found ? all : compare.target != Compare::Target::Value && satisfies(Record(), compare);
}

RangeResponse Transaction::execute(const RangeRequest &request) const
{
    RangeResponse response;
    response.header.revision = m_history.revision();
    if (!m_wantsResponse)
        return response;
    const size_t limit = request.limit > 0 ? size_t(request.limit) : SIZE_MAX;
    const size_t wanted = limitsBeforeSorting(request) ? limit : SIZE_MAX;
    std::vector<const Record *> found;
    const qint64 revision = request.revision > 0 ? request.revision : m_history.revision();
    bool isComplete = true;
    m_history.forEach(rangeOf(request), revision, [&](const Record &record) {
        ++response.count;
        isComplete = !request.countOnly && found.size() <= wanted;
        if (isComplete && passesFilters(record, request))
            found.push_back(&record);
        return isComplete;
    });
    if (!isComplete)
        response.count = m_history.count(rangeOf(request), revision);
    const bool descends = request.sortOrder == RangeRequest::SortOrder::Descend;
    if (descends || request.sortTarget != RangeRequest::SortTarget::Key)
        std::stable_sort(found.begin(), found.end(), [&](const Record *a, const Record *b) {
            return sortsBefore(descends ? *b : *a, descends ? *a : *b, request.sortTarget);
        });
    response.more = found.size() > limit;
    found.resize(std::min(found.size(), limit));
    response.kvs.reserve(found.size());
    for (const Record *record : found)
        response.kvs.push_back(record->toKeyValue(!request.keysOnly));
    return response;
}

PutResponse Transaction::execute(const PutRequest &request)
{
    const bool keepsPart = request.ignoreValue || request.ignoreLease;
    const Record *const old = keepsPart ? m_history.find(viewOf(request.key)) : nullptr;
    const Record &record = m_history.put(
        m_revision, viewOf(request.key),
        old && request.ignoreValue ? old->value() : viewOf(request.value),
        old && request.ignoreLease ? old->lease() : request.lease);
    PutResponse response;
    response.header.revision = m_revision;
    if (const Record *previous = record.previous; previous && previous->isLive()) {
        if (previous->lease() != 0)
            m_leases.detach(previous->lease(), record.key());
        if (request.prevKv && m_wantsResponse)
            response.prevKv = previous->toKeyValue();
    }
    if (record.lease() != 0)
        m_leases.attach(record.lease(), record.key());
    m_watchers.changed(record);
    return response;
}

DeleteRangeResponse Transaction::execute(const DeleteRangeRequest &request)
{
    DeleteRangeResponse response;
    // A removal only adds a record to the key that is being visited.
    m_history.forEach(rangeOf(request), m_revision, [&](const Record &record) {
        ++response.deleted;
        if (request.prevKv && m_wantsResponse)
            response.prevKvs.push_back(record.toKeyValue());
        if (record.lease() != 0)
            m_leases.detach(record.lease(), record.key());
        m_watchers.changed(m_history.remove(m_revision, record.key()));
    });
    response.header.revision = m_history.revision();
    return response;
}

TxnResponse Transaction::execute(const TxnRequest &request)
{
    const bool isOutermost = m_step == 0;
    TxnResponse response;
    response.succeeded = m_path[m_step++];
    for (const RequestOp &op : response.succeeded ? request.success : request.failure) {
        ResponseOp &result = response.responses.emplace_back();
        if (op.range)
            result.range = execute(*op.range);
        else if (op.put)
            result.put = execute(*op.put);
        else if (op.deleteRange)
            result.deleteRange = execute(*op.deleteRange);
        else
            result.txn = std::make_shared<TxnResponse>(execute(*op.txn));
    }
    if (isOutermost)
        response.header.revision = m_history.revision();
    return response;
}

void Transaction::revoke(qint64 lease)
{
    const Lease revoked = m_leases.take(lease);
    for (const std::string_view key : revoked.keys)
        m_watchers.changed(m_history.remove(m_revision, key));
}

} // namespace qd::kv
