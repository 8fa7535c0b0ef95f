// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <memory>
#include <optional>
#include <vector>

/// The requests and responses of etcd's v3 API. wire.h encodes them; a new field needs an entry in
/// wire_schema.cpp. Of the optional members of RequestOp, ResponseOp and WatchRequest, one is set.
namespace qd::kv {

struct ResponseHeader {
    quint64 clusterId = 0;
    quint64 memberId = 0;
    qint64 revision = 0;
    quint64 raftTerm = 0;
};

struct KeyValue {
    QByteArray key;
    qint64 createRevision = 0;
    qint64 modRevision = 0;
    qint64 version = 0;
    QByteArray value;
    qint64 lease = 0;
    bool operator==(const KeyValue &) const = default;
};

struct Event {
    enum class Type : qint32 { Put, Delete };
    Type type = Type::Put;
    KeyValue kv;
    std::optional<KeyValue> prevKv;
    bool operator==(const Event &) const = default;
};

/// An empty `rangeEnd` selects `key` alone, and "\0" every key from `key` on.
struct RangeRequest {
    enum class SortOrder : qint32 { None, Ascend, Descend };
    enum class SortTarget : qint32 { Key, Version, Create, Mod, Value };
    QByteArray key;
    QByteArray rangeEnd;
    qint64 limit = 0;
    qint64 revision = 0;
    SortOrder sortOrder = SortOrder::None;
    SortTarget sortTarget = SortTarget::Key;
    bool serializable = false;
    bool keysOnly = false;
    bool countOnly = false;
    qint64 minModRevision = 0;
    qint64 maxModRevision = 0;
    qint64 minCreateRevision = 0;
    qint64 maxCreateRevision = 0;
};
struct RangeResponse {
    ResponseHeader header;
    std::vector<KeyValue> kvs;
    bool more = false;
    qint64 count = 0;
};

struct PutRequest {
    QByteArray key;
    QByteArray value;
    qint64 lease = 0;
    bool prevKv = false;
    bool ignoreValue = false;
    bool ignoreLease = false;
};
struct PutResponse {
    ResponseHeader header;
    std::optional<KeyValue> prevKv;
};

struct DeleteRangeRequest {
    QByteArray key;
    QByteArray rangeEnd;
    bool prevKv = false;
};
struct DeleteRangeResponse {
    ResponseHeader header;
    qint64 deleted = 0;
    std::vector<KeyValue> prevKvs;
};

/// `target` selects the operand among `version` to `lease`.
struct Compare {
    enum class Result : qint32 { Equal, Greater, Less, NotEqual };
    enum class Target : qint32 { Version, Create, Mod, Value, Lease };
    Result result = Result::Equal;
    Target target = Target::Version;
    QByteArray key;
    qint64 version = 0;
    qint64 createRevision = 0;
    qint64 modRevision = 0;
    QByteArray value;
    qint64 lease = 0;
    QByteArray rangeEnd;
};
struct TxnRequest;
struct TxnResponse;
struct RequestOp {
    std::optional<RangeRequest> range;
    std::optional<PutRequest> put;
    std::optional<DeleteRangeRequest> deleteRange;
    std::shared_ptr<TxnRequest> txn;
};
struct ResponseOp {
    std::optional<RangeResponse> range;
    std::optional<PutResponse> put;
    std::optional<DeleteRangeResponse> deleteRange;
    std::shared_ptr<TxnResponse> txn;
};
struct TxnRequest {
    std::vector<Compare> compare;
    std::vector<RequestOp> success;
    std::vector<RequestOp> failure;
};
struct TxnResponse {
    ResponseHeader header;
    bool succeeded = false;
    std::vector<ResponseOp> responses;
};

struct CompactionRequest {
    qint64 revision = 0;
    bool physical = false;
};
struct CompactionResponse {
    ResponseHeader header;
};

struct WatchCreateRequest {
    enum class Filter : qint32 { NoPut, NoDelete };
    QByteArray key;
    QByteArray rangeEnd;
    qint64 startRevision = 0;
    bool progressNotify = false;
    std::vector<Filter> filters;
    bool prevKv = false;
    qint64 watchId = 0;
    bool fragment = false;
};
struct WatchCancelRequest {
    qint64 watchId = 0;
};
struct WatchProgressRequest {};
struct WatchRequest {
    std::optional<WatchCreateRequest> create;
    std::optional<WatchCancelRequest> cancel;
    std::optional<WatchProgressRequest> progress;
};
struct WatchResponse {
    ResponseHeader header;
    qint64 watchId = 0;
    bool created = false;
    bool canceled = false;
    qint64 compactRevision = 0;
    QByteArray cancelReason;
    bool fragment = false;
    std::vector<Event> events;
};

/// TTLs are in seconds.
struct LeaseGrantRequest {
    qint64 ttl = 0;
    qint64 id = 0;
};
struct LeaseGrantResponse {
    ResponseHeader header;
    qint64 id = 0;
    qint64 ttl = 0;
    QByteArray error;
};
struct LeaseRevokeRequest {
    qint64 id = 0;
};
struct LeaseRevokeResponse {
    ResponseHeader header;
};
struct LeaseKeepAliveRequest {
    qint64 id = 0;
};
struct LeaseKeepAliveResponse {
    ResponseHeader header;
    qint64 id = 0;
    qint64 ttl = 0; ///< 0: the lease does not exist
};
struct LeaseTimeToLiveRequest {
    qint64 id = 0;
    bool keys = false;
};
struct LeaseTimeToLiveResponse {
    ResponseHeader header;
    qint64 id = 0;
    qint64 ttl = 0; ///< -1: the lease does not exist
    qint64 grantedTtl = 0;
    std::vector<QByteArray> keys;
};
struct LeaseLeasesRequest {};
struct LeaseStatus {
    qint64 id = 0;
};
struct LeaseLeasesResponse {
    ResponseHeader header;
    std::vector<LeaseStatus> leases;
};

struct Member {
    quint64 id = 0;
    QByteArray name;
    std::vector<QByteArray> peerUrls;
    std::vector<QByteArray> clientUrls;
    bool isLearner = false;
};
struct MemberListRequest {
    bool linearizable = false;
};
struct MemberListResponse {
    ResponseHeader header;
    std::vector<Member> members;
};

enum class AlarmType : qint32 { None, NoSpace, Corrupt };
struct AlarmRequest {
    enum class Action : qint32 { Get, Activate, Deactivate };
    Action action = Action::Get;
    quint64 memberId = 0;
    AlarmType alarm = AlarmType::None;
};
struct AlarmMember {
    quint64 memberId = 0;
    AlarmType alarm = AlarmType::None;
};
struct AlarmResponse {
    ResponseHeader header;
    std::vector<AlarmMember> alarms;
};

struct StatusRequest {};
struct StatusResponse {
    ResponseHeader header;
    QByteArray version;
    qint64 dbSize = 0;
    quint64 leader = 0;
    quint64 raftIndex = 0;
    quint64 raftTerm = 0;
    quint64 raftAppliedIndex = 0;
    std::vector<QByteArray> errors;
    qint64 dbSizeInUse = 0;
    bool isLearner = false;
};

struct AuthenticateRequest {
    QByteArray name;
    QByteArray password;
};
struct AuthenticateResponse {
    ResponseHeader header;
    QByteArray token;
};

} // namespace qd::kv
