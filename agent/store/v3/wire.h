// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/messages.h"
#include "shared/base/result.h"

#include <QByteArrayView>

/// Protobuf and JSON encodings of the structs in messages.h. Pure.
namespace qd::kv {

/// Messages within messages; a nested transaction takes two levels.
inline constexpr int kMaxMessageDepth = 32;
/// Elements of all lists in a message that a client sends.
inline constexpr qsizetype kMaxRequestElements = 32'768;
/// The same for trusted input, such as a server's response.
inline constexpr qsizetype kMaxResponseElements = 16'000'000;

namespace wire {
struct Schema;
template <class Message>
const Schema &schemaOf();

void encode(const Schema &schema, const void *message, QByteArray &out);
Result<void> decode(const Schema &schema, QByteArrayView bytes, void *message, qsizetype elements);
void toJson(const Schema &schema, const void *message, QByteArray &out);
Result<void> fromJson(const Schema &schema, QByteArrayView text, void *message);
} // namespace wire

template <class Message>
QByteArray encode(const Message &message)
{
    QByteArray out;
    wire::encode(wire::schemaOf<Message>(), &message, out);
    return out;
}

/// Skips unknown fields, as protobuf requires. Fails with code::badInput or code::limit.
template <class Message>
Result<Message> decode(QByteArrayView bytes, qsizetype maxElements = kMaxResponseElements)
{
    Message message;
    if (auto read = wire::decode(wire::schemaOf<Message>(), bytes, &message, maxElements); !read)
        return fail(std::move(read.error()));
    return message;
}

/// As etcd's gateway writes it: bytes in base64, 64-bit numbers as strings, no default values.
template <class Message>
QByteArray toJson(const Message &message)
{
    QByteArray out;
    wire::toJson(wire::schemaOf<Message>(), &message, out);
    return out;
}

template <class Message>
Result<Message> fromJson(QByteArrayView text)
{
    Message message;
    if (auto read = wire::fromJson(wire::schemaOf<Message>(), text, &message); !read)
        return fail(std::move(read.error()));
    return message;
}

/// gRPC method paths.
namespace path {
inline constexpr char kRange[] = "/etcdserverpb.KV/Range";
inline constexpr char kPut[] = "/etcdserverpb.KV/Put";
inline constexpr char kDeleteRange[] = "/etcdserverpb.KV/DeleteRange";
inline constexpr char kTxn[] = "/etcdserverpb.KV/Txn";
inline constexpr char kCompact[] = "/etcdserverpb.KV/Compact";
inline constexpr char kWatch[] = "/etcdserverpb.Watch/Watch";
inline constexpr char kLeaseGrant[] = "/etcdserverpb.Lease/LeaseGrant";
inline constexpr char kLeaseRevoke[] = "/etcdserverpb.Lease/LeaseRevoke";
inline constexpr char kLeaseKeepAlive[] = "/etcdserverpb.Lease/LeaseKeepAlive";
inline constexpr char kLeaseTimeToLive[] = "/etcdserverpb.Lease/LeaseTimeToLive";
inline constexpr char kLeaseLeases[] = "/etcdserverpb.Lease/LeaseLeases";
inline constexpr char kMemberList[] = "/etcdserverpb.Cluster/MemberList";
inline constexpr char kAlarm[] = "/etcdserverpb.Maintenance/Alarm";
inline constexpr char kStatus[] = "/etcdserverpb.Maintenance/Status";
inline constexpr char kAuthenticate[] = "/etcdserverpb.Auth/Authenticate";
} // namespace path

} // namespace qd::kv
