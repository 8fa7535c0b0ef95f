// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/requests.h"

#include "agent/store/v3/history.h"
#include "agent/store/v3/wire.h"

#include <algorithm>

namespace qd::kv {
namespace {

template <class Message>
Result<void> checkMessage(const Message &message)
{
    if constexpr (requires { message.key; }) {
        if (message.key.isEmpty())
            return etcdError("key is not provided");
    }
    if constexpr (std::is_same_v<Message, PutRequest>) {
        if (message.ignoreValue && !message.value.isEmpty())
            return etcdError("value is provided");
        if (message.ignoreLease && message.lease != 0)
            return etcdError("lease is provided");
    }
    if constexpr (std::is_same_v<Message, LeaseGrantRequest>) {
        if (message.ttl > kMaxLeaseSeconds)
            return etcdError("too large lease TTL");
    }
    return {};
}

/// The writes below one list of operations, each with the position of its operation in that list.
struct WriteSet {
    using Put = std::pair<std::string_view, size_t>;
    std::vector<Put> puts;
    std::vector<std::pair<KeyRange, size_t>> deletes;

    void add(const RequestOp &op, size_t position)
    {
        if (op.put)
            puts.emplace_back(viewOf(op.put->key), position);
        // etcd does not check a range without an end.
        if (op.deleteRange && !rangeOf(*op.deleteRange).isOpen())
            deletes.emplace_back(rangeOf(*op.deleteRange), position);
        if (!op.txn)
            return;
        for (const auto *branch : {&op.txn->success, &op.txn->failure}) {
            for (const RequestOp &inner : *branch)
                add(inner, position);
        }
    }
};

/// Whether one operation puts a key that another puts or deletes.
bool hasDuplicateKey(const std::vector<RequestOp> &ops)
{
    if (ops.size() < 2)
        return false;
    WriteSet writes;
    for (size_t i = 0; i < ops.size(); ++i)
        writes.add(ops[i], i);
    std::vector<WriteSet::Put> &puts = writes.puts;
    std::sort(puts.begin(), puts.end());
    // For each put, the next one of another operation.
    std::vector<size_t> nextForeign(puts.size(), puts.size());
    for (size_t next = puts.size(); next-- > 1;) {
        const bool isForeign = puts[next - 1].second != puts[next].second;
        if (isForeign && puts[next - 1].first == puts[next].first)
            return true;
        nextForeign[next - 1] = isForeign ? next : nextForeign[next];
    }
    return std::any_of(writes.deletes.begin(), writes.deletes.end(), [&](const auto &deleted) {
        const auto &[range, position] = deleted;
        auto at = size_t(
            std::lower_bound(puts.begin(), puts.end(), WriteSet::Put(range.key, 0)) - puts.begin());
        if (at < puts.size() && puts[at].second == position)
            at = nextForeign[at];
        return at < puts.size() && range.contains(puts[at].first);
    });
}

Result<void> checkMessage(const TxnRequest &txn, size_t maxOperations = kMaxTxnOperations)
{
    const size_t count = std::max({txn.compare.size(), txn.success.size(), txn.failure.size()});
    if (count > maxOperations)
        return etcdError("too many operations in txn request");
    for (const Compare &compare : txn.compare) {
        QD_TRY(checkMessage(compare));
    }
    for (const auto *branch : {&txn.success, &txn.failure}) {
        for (const RequestOp &op : *branch) {
            if (int(bool(op.range)) + bool(op.put) + bool(op.deleteRange) + bool(op.txn) != 1)
                return etcdError("key not found"); // etcd's error for an empty operation
            auto checked = op.range         ? checkMessage(*op.range)
                           : op.put         ? checkMessage(*op.put)
                           : op.deleteRange ? checkMessage(*op.deleteRange)
                                            : checkMessage(*op.txn, maxOperations - count);
            QD_TRY(checked);
        }
        if (hasDuplicateKey(*branch))
            return etcdError("duplicate key given in txn request");
    }
    return {};
}

Effect rangeEffect(const RangeRequest &range)
{
    return range.serializable ? Effect::LocalRead : Effect::Read;
}

Effect txnEffect(const TxnRequest &txn)
{
    // Comparisons are serializable only if there are ranges, and all of them are.
    Effect effect = txn.success.empty() && txn.failure.empty() ? Effect::Read : Effect::LocalRead;
    for (const auto *branch : {&txn.success, &txn.failure}) {
        for (const RequestOp &op : *branch)
            effect = std::max(
                effect, op.range ? rangeEffect(*op.range)
                        : op.txn ? txnEffect(*op.txn)
                        : op.put ? Effect::Growth
                                 : Effect::Release);
    }
    return effect;
}

template <size_t Index = 0>
Result<Request> decodeAlternative(size_t type, QByteArrayView bytes)
{
    if constexpr (Index == std::variant_size_v<Request>) {
        return fail(code::badInput, QStringLiteral("Unknown v3 request type %1").arg(type));
    } else {
        if (type != Index)
            return decodeAlternative<Index + 1>(type, bytes);
        auto message =
            decode<std::variant_alternative_t<Index, Request>>(bytes, kMaxRequestElements);
        QD_TRY(message);
        return Request(std::move(*message));
    }
}

} // namespace

tl::unexpected<Error> etcdError(const char *text)
{
    return fail(kEtcdError, QStringLiteral("etcdserver: ") + QLatin1String(text));
}

Result<void> validate(const Request &request)
{
    return std::visit([](const auto &message) { return checkMessage(message); }, request);
}

Effect effectOf(const Request &request)
{
    if (const auto *range = std::get_if<RangeRequest>(&request))
        return rangeEffect(*range);
    if (const auto *txn = std::get_if<TxnRequest>(&request))
        return txnEffect(*txn);
    if (std::holds_alternative<LeaseTimeToLiveRequest>(request) ||
        std::holds_alternative<LeaseLeasesRequest>(request))
        return Effect::Read;
    const bool grows = std::holds_alternative<PutRequest>(request) ||
                       std::holds_alternative<LeaseGrantRequest>(request);
    return grows ? Effect::Growth : Effect::Release;
}

QByteArray encodeRequest(const Request &request)
{
    return char(request.index()) +
           std::visit([](const auto &message) { return encode(message); }, request);
}

Result<Request> decodeRequest(QByteArrayView bytes)
{
    if (bytes.size() > kMaxRequestBytes)
        return etcdError("request is too large");
    if (bytes.isEmpty())
        return fail(code::badInput, QStringLiteral("The v3 request is empty"));
    auto request = decodeAlternative(quint8(bytes.front()), bytes.sliced(1));
    QD_TRY(request ? validate(*request) : Result<void>());
    return request;
}

} // namespace qd::kv
