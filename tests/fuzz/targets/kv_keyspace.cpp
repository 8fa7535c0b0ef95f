// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v2/command.h"
#include "agent/store/v3/keyspace.h"
#include "agent/store/v3/requests.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

void deferNothing(const std::function<void()> &) {}

std::vector<kv::Request> sampleKvRequests()
{
    const kv::TxnRequest inner{{{.key = "b"}}, {{.put = kv::PutRequest{"c", "3", 7}}}, {}};
    const std::vector<kv::RequestOp> ops{
        {.txn = std::make_shared<kv::TxnRequest>(inner)}, {.range = kv::RangeRequest{"a", "z", 1}}};
    return {
        kv::LeaseGrantRequest{60, 7}, kv::PutRequest{"a", "1", 7},      kv::PutRequest{"d", "2"},
        kv::TxnRequest{{}, ops, {}},  kv::DeleteRangeRequest{"a", "b"}, kv::CompactionRequest{4},
        kv::LeaseKeepAliveRequest{7}, kv::PutRequest{"a", "4"},         kv::LeaseRevokeRequest{7}};
}

/// Every sample as a log entry, and the snapshot section after it.
QByteArrayList kvSeeds()
{
    QByteArrayList seeds;
    kv::Keyspace keyspace(deferNothing);
    for (const kv::Request &request : sampleKvRequests()) {
        qd::ignore(keyspace.execute(request, {}));
        seeds << saved(keyspace)
              << store::encodeCommand(
                     {.type = store::CommandType::V3, .v3 = kv::encodeRequest(request)});
    }
    return seeds;
}

/// Applies the input if it is an entry, or restores it if it is a snapshot section. Either way, the
/// keyspace must then behave like a copy that is restored from its snapshot.
Finding runKvInput(const QByteArray &input)
{
    kv::Keyspace keyspace(deferNothing);
    const auto watch = keyspace.watch({.rangeEnd = "z", .prevKv = true}, [](auto &&) {});
    QByteArray way;
    if (const auto command = store::decodeCommand(input)) {
        const auto samples = sampleKvRequests();
        for (size_t i = 0; i + 1 < samples.size(); ++i)
            qd::ignore(keyspace.execute(samples[i], {}));
        const auto response = kv::decodeRequest(command->v3).and_then([&](const auto &request) {
            return keyspace.execute(request, {command->clockUs, command->requestId});
        });
        way = response ? QByteArray::number(qint64(response->index()))
                       : response.error().message.left(40).toUtf8();
    } else if (!keyspace.restore(input)) {
        return {{}, "corrupt"};
    }
    way += ' ' + QByteArray::number(keyspace.status().keys);
    kv::Keyspace copy(deferNothing);
    if (!copy.restore(saved(keyspace)) || copy.sum() != keyspace.sum())
        return {QStringLiteral("a snapshot does not restore its own state"), {}};
    for (kv::Keyspace *each : {&keyspace, &copy}) {
        for (const kv::Request &request : sampleKvRequests())
            qd::ignore(each->execute(request, {}));
        each->expire(store::kEndOfTimeUs);
        qd::ignore(each->execute(kv::CompactionRequest{each->status().revision}, {}));
    }
    if (saved(copy) != saved(keyspace))
        return {QStringLiteral("equal states differ after equal requests"), {}};
    return {{}, way};
}

} // namespace

Target kvKeyspaceTarget()
{
    return {"kv-keyspace", kvSeeds, runKvInput};
}

} // namespace qd::fuzz
