// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/wire_schema.h"

#include <cstring>

namespace qd::kv::wire {

namespace {

template <class T>
struct Holder {
    using Value = T;
    static constexpr Container kContainer{
        false, [](const void *) { return size_t(1); }, [](void *self, size_t) { return self; },
        [](void *self) { return self; }};
};

template <class T>
struct Holder<std::vector<T>> {
    using Value = T;
    using List = std::vector<T>;
    static constexpr Container kContainer{
        true, [](const void *self) { return static_cast<const List *>(self)->size(); },
        [](void *self, size_t index) -> void * { return &(*static_cast<List *>(self))[index]; },
        [](void *self) -> void * { return &static_cast<List *>(self)->emplace_back(); }};
};

template <class Nullable, class T>
struct NullableHolder {
    using Value = T;
    static void *add(void *self)
    {
        Nullable &held = *static_cast<Nullable *>(self);
        if constexpr (std::is_same_v<Nullable, std::optional<T>>)
            return held ? &*held : &held.emplace();
        else
            return (held ? held : held = std::make_shared<T>()).get();
    }
    static constexpr Container kContainer{
        false, [](const void *self) { return size_t(bool(*static_cast<const Nullable *>(self))); },
        [](void *self, size_t) { return add(self); }, add};
};
template <class T>
struct Holder<std::optional<T>> : NullableHolder<std::optional<T>, T> {
};
template <class T>
struct Holder<std::shared_ptr<T>> : NullableHolder<std::shared_ptr<T>, T> {
};

template <auto Pointer, class Message, class Type>
constexpr Field describe(Type Message::*, quint32 number, const char *name)
{
    using Value = typename Holder<Type>::Value;
    const auto member = [](void *self) -> void * {
        return &(static_cast<Message *>(self)->*Pointer);
    };
    Field out{number, name, Kind::Message, member, &Holder<Type>::kContainer, nullptr, nullptr};
    if constexpr (std::is_same_v<Value, bool>)
        out.kind = Kind::Bool;
    else if constexpr (std::is_enum_v<Value>)
        out.kind = Kind::Enum;
    else if constexpr (std::is_integral_v<Value>)
        out.kind = std::is_signed_v<Value> ? Kind::Int64 : Kind::UInt64;
    else if constexpr (std::is_same_v<Value, QByteArray>)
        out.kind = Kind::Bytes;
    else
        out.schema = &schemaOf<Value>;
    return out;
}

template <auto Pointer>
constexpr Field field(quint32 number, const char *name, const char *enumNames = nullptr)
{
    Field out = describe<Pointer>(Pointer, number, name);
    out.enumNames = enumNames;
    return out;
}

/// A protobuf string, which JSON shows as text instead of base64.
template <auto Pointer>
constexpr Field textField(quint32 number, const char *name)
{
    Field out = field<Pointer>(number, name);
    out.kind = Kind::String;
    return out;
}

} // namespace

quint64 Field::number64(const void *value) const
{
    if (kind == Kind::Bool)
        return *static_cast<const bool *>(value) ? 1 : 0;
    if (kind != Kind::Enum)
        return *static_cast<const quint64 *>(value);
    qint32 narrow = 0;
    std::memcpy(&narrow, value, sizeof narrow);
    return quint64(qint64(narrow));
}

void Field::setNumber(void *value, quint64 to) const
{
    const auto narrow = qint32(to);
    if (kind == Kind::Bool)
        *static_cast<bool *>(value) = to != 0;
    else if (kind == Kind::Enum)
        std::memcpy(value, &narrow, sizeof narrow);
    else
        *static_cast<quint64 *>(value) = to;
}

bool Field::isOmitted(const void *value) const
{
    if (container->repeated || kind == Kind::Message)
        return false;
    return isNumber() ? number64(value) == 0 : static_cast<const QByteArray *>(value)->isEmpty();
}

// A table follows the tables of its members. RequestOp and ResponseOp refer back to these two.
template <>
const Schema &schemaOf<TxnRequest>();
template <>
const Schema &schemaOf<TxnResponse>();

#define QD_SCHEMA(Type, ...)                                                                       \
    template <>                                                                                    \
    const Schema &schemaOf<Type>()                                                                 \
    {                                                                                              \
        using M [[maybe_unused]] = Type;                                                           \
        static constexpr std::initializer_list<Field> kFields{__VA_ARGS__};                        \
        static constexpr Schema kSchema{kFields};                                                  \
        return kSchema;                                                                            \
    }

QD_SCHEMA(
    ResponseHeader, field<&M::clusterId>(1, "cluster_id"), field<&M::memberId>(2, "member_id"),
    field<&M::revision>(3, "revision"), field<&M::raftTerm>(4, "raft_term"))
QD_SCHEMA(
    KeyValue, field<&M::key>(1, "key"), field<&M::createRevision>(2, "create_revision"),
    field<&M::modRevision>(3, "mod_revision"), field<&M::version>(4, "version"),
    field<&M::value>(5, "value"), field<&M::lease>(6, "lease"))
QD_SCHEMA(
    Event, field<&M::type>(1, "type", "PUT DELETE"), field<&M::kv>(2, "kv"),
    field<&M::prevKv>(3, "prev_kv"))
QD_SCHEMA(
    RangeRequest, field<&M::key>(1, "key"), field<&M::rangeEnd>(2, "range_end"),
    field<&M::limit>(3, "limit"), field<&M::revision>(4, "revision"),
    field<&M::sortOrder>(5, "sort_order", "NONE ASCEND DESCEND"),
    field<&M::sortTarget>(6, "sort_target", "KEY VERSION CREATE MOD VALUE"),
    field<&M::serializable>(7, "serializable"), field<&M::keysOnly>(8, "keys_only"),
    field<&M::countOnly>(9, "count_only"), field<&M::minModRevision>(10, "min_mod_revision"),
    field<&M::maxModRevision>(11, "max_mod_revision"),
    field<&M::minCreateRevision>(12, "min_create_revision"),
    field<&M::maxCreateRevision>(13, "max_create_revision"))
QD_SCHEMA(
    RangeResponse, field<&M::header>(1, "header"), field<&M::kvs>(2, "kvs"),
    field<&M::more>(3, "more"), field<&M::count>(4, "count"))
QD_SCHEMA(
    PutRequest, field<&M::key>(1, "key"), field<&M::value>(2, "value"),
    field<&M::lease>(3, "lease"), field<&M::prevKv>(4, "prev_kv"),
    field<&M::ignoreValue>(5, "ignore_value"), field<&M::ignoreLease>(6, "ignore_lease"))
QD_SCHEMA(PutResponse, field<&M::header>(1, "header"), field<&M::prevKv>(2, "prev_kv"))
QD_SCHEMA(
    DeleteRangeRequest, field<&M::key>(1, "key"), field<&M::rangeEnd>(2, "range_end"),
    field<&M::prevKv>(3, "prev_kv"))
QD_SCHEMA(
    DeleteRangeResponse, field<&M::header>(1, "header"), field<&M::deleted>(2, "deleted"),
    field<&M::prevKvs>(3, "prev_kvs"))
QD_SCHEMA(
    Compare, field<&M::result>(1, "result", "EQUAL GREATER LESS NOT_EQUAL"),
    field<&M::target>(2, "target", "VERSION CREATE MOD VALUE LEASE"), field<&M::key>(3, "key"),
    field<&M::version>(4, "version"), field<&M::createRevision>(5, "create_revision"),
    field<&M::modRevision>(6, "mod_revision"), field<&M::value>(7, "value"),
    field<&M::lease>(8, "lease"), field<&M::rangeEnd>(64, "range_end"))
QD_SCHEMA(
    RequestOp, field<&M::range>(1, "request_range"), field<&M::put>(2, "request_put"),
    field<&M::deleteRange>(3, "request_delete_range"), field<&M::txn>(4, "request_txn"))
QD_SCHEMA(
    ResponseOp, field<&M::range>(1, "response_range"), field<&M::put>(2, "response_put"),
    field<&M::deleteRange>(3, "response_delete_range"), field<&M::txn>(4, "response_txn"))
QD_SCHEMA(
    TxnRequest, field<&M::compare>(1, "compare"), field<&M::success>(2, "success"),
    field<&M::failure>(3, "failure"))
QD_SCHEMA(
    TxnResponse, field<&M::header>(1, "header"), field<&M::succeeded>(2, "succeeded"),
    field<&M::responses>(3, "responses"))
QD_SCHEMA(CompactionRequest, field<&M::revision>(1, "revision"), field<&M::physical>(2, "physical"))
QD_SCHEMA(CompactionResponse, field<&M::header>(1, "header"))
QD_SCHEMA(
    WatchCreateRequest, field<&M::key>(1, "key"), field<&M::rangeEnd>(2, "range_end"),
    field<&M::startRevision>(3, "start_revision"), field<&M::progressNotify>(4, "progress_notify"),
    field<&M::filters>(5, "filters", "NOPUT NODELETE"), field<&M::prevKv>(6, "prev_kv"),
    field<&M::watchId>(7, "watch_id"), field<&M::fragment>(8, "fragment"))
QD_SCHEMA(WatchCancelRequest, field<&M::watchId>(1, "watch_id"))
QD_SCHEMA(WatchProgressRequest, )
QD_SCHEMA(
    WatchRequest, field<&M::create>(1, "create_request"), field<&M::cancel>(2, "cancel_request"),
    field<&M::progress>(3, "progress_request"))
QD_SCHEMA(
    WatchResponse, field<&M::header>(1, "header"), field<&M::watchId>(2, "watch_id"),
    field<&M::created>(3, "created"), field<&M::canceled>(4, "canceled"),
    field<&M::compactRevision>(5, "compact_revision"),
    textField<&M::cancelReason>(6, "cancel_reason"), field<&M::fragment>(7, "fragment"),
    field<&M::events>(11, "events"))
QD_SCHEMA(LeaseGrantRequest, field<&M::ttl>(1, "TTL"), field<&M::id>(2, "ID"))
QD_SCHEMA(
    LeaseGrantResponse, field<&M::header>(1, "header"), field<&M::id>(2, "ID"),
    field<&M::ttl>(3, "TTL"), textField<&M::error>(4, "error"))
QD_SCHEMA(LeaseRevokeRequest, field<&M::id>(1, "ID"))
QD_SCHEMA(LeaseRevokeResponse, field<&M::header>(1, "header"))
QD_SCHEMA(LeaseKeepAliveRequest, field<&M::id>(1, "ID"))
QD_SCHEMA(
    LeaseKeepAliveResponse, field<&M::header>(1, "header"), field<&M::id>(2, "ID"),
    field<&M::ttl>(3, "TTL"))
QD_SCHEMA(LeaseTimeToLiveRequest, field<&M::id>(1, "ID"), field<&M::keys>(2, "keys"))
QD_SCHEMA(
    LeaseTimeToLiveResponse, field<&M::header>(1, "header"), field<&M::id>(2, "ID"),
    field<&M::ttl>(3, "TTL"), field<&M::grantedTtl>(4, "grantedTTL"), field<&M::keys>(5, "keys"))
QD_SCHEMA(LeaseLeasesRequest, )
QD_SCHEMA(LeaseStatus, field<&M::id>(1, "ID"))
QD_SCHEMA(LeaseLeasesResponse, field<&M::header>(1, "header"), field<&M::leases>(2, "leases"))
QD_SCHEMA(
    Member, field<&M::id>(1, "ID"), textField<&M::name>(2, "name"),
    textField<&M::peerUrls>(3, "peerURLs"), textField<&M::clientUrls>(4, "clientURLs"),
    field<&M::isLearner>(5, "isLearner"))
QD_SCHEMA(MemberListRequest, field<&M::linearizable>(1, "linearizable"))
QD_SCHEMA(MemberListResponse, field<&M::header>(1, "header"), field<&M::members>(2, "members"))
QD_SCHEMA(
    AlarmRequest, field<&M::action>(1, "action", "GET ACTIVATE DEACTIVATE"),
    field<&M::memberId>(2, "memberID"), field<&M::alarm>(3, "alarm", "NONE NOSPACE CORRUPT"))
QD_SCHEMA(
    AlarmMember, field<&M::memberId>(1, "memberID"),
    field<&M::alarm>(2, "alarm", "NONE NOSPACE CORRUPT"))
QD_SCHEMA(AlarmResponse, field<&M::header>(1, "header"), field<&M::alarms>(2, "alarms"))
QD_SCHEMA(StatusRequest, )
QD_SCHEMA(
    StatusResponse, field<&M::header>(1, "header"), textField<&M::version>(2, "version"),
    field<&M::dbSize>(3, "dbSize"), field<&M::leader>(4, "leader"),
    field<&M::raftIndex>(5, "raftIndex"), field<&M::raftTerm>(6, "raftTerm"),
    field<&M::raftAppliedIndex>(7, "raftAppliedIndex"), textField<&M::errors>(8, "errors"),
    field<&M::dbSizeInUse>(9, "dbSizeInUse"), field<&M::isLearner>(10, "isLearner"))
QD_SCHEMA(
    AuthenticateRequest, textField<&M::name>(1, "name"), textField<&M::password>(2, "password"))
QD_SCHEMA(AuthenticateResponse, field<&M::header>(1, "header"), textField<&M::token>(2, "token"))

#undef QD_SCHEMA

} // namespace qd::kv::wire
