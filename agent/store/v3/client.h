// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/messages.h"
#include "shared/base/result.h"

#include <functional>
#include <variant>

namespace qd::kv {

/// A request's position is its type in log entries, so add new ones at the end.
using Request = std::variant<
    RangeRequest, PutRequest, DeleteRangeRequest, TxnRequest, CompactionRequest, LeaseGrantRequest,
    LeaseRevokeRequest, LeaseKeepAliveRequest, LeaseTimeToLiveRequest, LeaseLeasesRequest>;
/// In the same order.
using Response = std::variant<
    RangeResponse, PutResponse, DeleteRangeResponse, TxnResponse, CompactionResponse,
    LeaseGrantResponse, LeaseRevokeResponse, LeaseKeepAliveResponse, LeaseTimeToLiveResponse,
    LeaseLeasesResponse>;

template <class Message, size_t Index = 0>
constexpr size_t requestIndex()
{
    if constexpr (std::is_same_v<Message, std::variant_alternative_t<Index, Request>>)
        return Index;
    else
        return requestIndex<Message, Index + 1>();
}
template <class Message>
using ResponseTo = std::variant_alternative_t<requestIndex<Message>(), Response>;

using ResponseHandler = std::function<void(Result<Response>)>;

/// The code of etcd's own errors. The message is etcd's exact text.
inline const QString kEtcdError = QStringLiteral("kv.etcd");

/// Ends its watch when destroyed, which the handler may do.
class Watch {
public:
    virtual ~Watch() = default;
    /// Nothing is delivered or queued until resume(); the watch then catches up from the history.
    virtual void pause() = 0;
    virtual void resume() = 0;
    /// The current revision, if every event up to it has been delivered.
    virtual std::optional<qint64> progress() const = 0;
};

/// Receives the events of whole revisions, in order. The last response of a watch that needs a
/// compacted revision has `canceled` and `compactRevision`. There is no `created` response.
using WatchHandler = std::function<void(WatchResponse)>;

struct Record; // history.h
using Visitor = std::function<bool(const Record &)>;

/// This member's view of the keyspace.
struct Status {
    bool enabled = false; ///< the cluster has accepted a v3 write
    qint64 revision = 1;
    qint64 compactRevision = 0; ///< 0: never compacted
    qint64 keys = 0;
    qint64 leases = 0;
    qint64 watchers = 0;
    qint64 bytes = 0;     ///< keys, history and leases
    bool noSpace = false; ///< the quota is exceeded
};

/// The asynchronous interface to the v3 keyspace. It validates requests. Of a response's header, it
/// sets only the revision. Handlers never run inside the call that registers them.
class Client {
public:
    virtual ~Client() = default;

    /// Calls `done` once. Errors: kEtcdError; code::unsupported (not every member supports v3);
    /// code::noSpace, code::limit and code::noLeader (not applied); code::unknownOutcome (a write
    /// that may have been applied); code::deadline (a read).
    virtual void execute(Request request, ResponseHandler done) = 0;

    /// The same with types: `done` takes a `Result<ResponseTo<Message>>`.
    template <class Message, class Done>
    void call(Message request, Done done)
    {
        execute(std::move(request), [done = std::move(done)](Result<Response> response) mutable {
            using Typed = Result<ResponseTo<Message>>;
            if (response)
                done(Typed(std::get<ResponseTo<Message>>(std::move(*response))));
            else
                done(Typed(fail(std::move(response.error()))));
        });
    }

    /// Without a start revision, the watch begins after status().revision. The caller implements
    /// `watchId`, `progressNotify` and `fragment`.
    virtual std::unique_ptr<Watch>
    watch(const WatchCreateRequest &request, WatchHandler handler) = 0;
    virtual Status status() const = 0;
    /// Visits this member's keys of an interval and revision at once and in order, without copies,
    /// until `visit` returns false. The request's other fields do not apply.
    virtual Result<void> walkLocal(const RangeRequest &range, const Visitor &visit) const = 0;
};

} // namespace qd::kv
