// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/permissions.h"
#include "agent/store/v3/wire.h"
#include "shared/net/grpc/session.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// What either codec accepts must be stable under protobuf.
template <class Message>
void readV3Message(const QByteArray &input, Finding &finding)
{
    const auto message =
        input.startsWith('{') ? kv::fromJson<Message>(input) : kv::decode<Message>(input);
    finding.way += message ? QByteArray("ok") : message.error().message.left(40).toUtf8();
    if (!message)
        return;
    if constexpr (std::is_same_v<Message, kv::TxnRequest>)
        finding.way += QByteArray::number(etcd::v3::accessesOf(*message).size());
    const auto again = kv::decode<Message>(kv::encode(*message));
    if (!again || kv::toJson(*again) != kv::toJson(*message))
        finding.complaint = "a message does not round-trip";
}

/// The input is a message, or the bytes of a client's connection.
Finding readV3(const QByteArray &input)
{
    Finding finding;
    if (!input.startsWith("PRI")) {
        readV3Message<kv::TxnRequest>(input, finding);
        readV3Message<kv::WatchRequest>(input, finding);
        readV3Message<kv::WatchResponse>(input, finding);
        return finding;
    }
    grpc::Session server([] { return std::make_shared<grpc::Stream>(); });
    finding.way = server.feed(input) ? "open" : "broken";
    for (const auto &stream : server.takeActive()) {
        while (const auto message = server.takeMessage(*stream, 100).value_or(std::nullopt)) {
            server.send(*stream, *message);
            finding.way += 'm';
        }
    }
    QByteArray out;
    finding.way += server.drain(out, 1 << 20) ? '+' : '-';
    server.closeAll();
    if (server.buffered() != 0)
        finding.complaint = "the count of buffered bytes is wrong";
    return finding;
}

QByteArrayList v3Seeds()
{
    kv::TxnRequest txn{
        {{.key = "a", .version = 1, .rangeEnd = "b"}}, {{.put = kv::PutRequest{"a", "b", 7}}}};
    txn.failure = {
        {.txn = std::make_shared<kv::TxnRequest>(txn)}, {.range = kv::RangeRequest{"a", "c", -1}}};
    const kv::WatchRequest watch{
        kv::WatchCreateRequest{"a", "b", 3, true, {kv::WatchCreateRequest::Filter::NoDelete}}};
    grpc::Session client;
    const auto stream = std::make_shared<grpc::Stream>();
    client.request(
        stream, {{":method", "POST"}, {":scheme", "http"}, {":path", "/a"}, {":authority", "a"}});
    client.send(*stream, "one");
    client.send(*stream, "two");
    client.end(*stream, {});
    QByteArray connection;
    client.drain(connection, 1 << 20);
    return {kv::encode(txn), kv::toJson(txn), kv::encode(watch), kv::toJson(watch), connection};
}

} // namespace

Target etcdV3Target()
{
    return {"etcd-v3", v3Seeds, readV3};
}

} // namespace qd::fuzz
