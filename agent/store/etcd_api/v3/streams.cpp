// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/streams.h"

#include <QTimer>

namespace qd::etcd::v3 {

using grpc::Code;

namespace {

constexpr int kLeaderCheckMs = 3'000;
constexpr int kProgressNotifyMs = 600'000;
constexpr int kProgressRetryMs = 20;
/// A progress report examines every watch, so a larger stream gets one for several requests.
constexpr size_t kMaxWatchesForPromptProgress = 100;
constexpr qsizetype kFragmentBytes = 1 << 20;
constexpr qint64 kNoWatchId = -1;

/// Holds requests back until the guard is ready, and ends the stream of a client that requires a
/// leader when there has been none for a while.
class CallStream : public grpc::ServerCall::Listener,
                   public std::enable_shared_from_this<CallStream> {
public:
    CallStream(ContextPtr context, CallPtr call)
        : m_context(std::move(context))
        , m_call(std::move(call))
    {
        if (!m_call->needsLeader)
            return;
        onTimeout(m_leaderCheck, [this] {
            if (m_context->cluster.leaderlessMs() >= kLeaderCheckMs)
                m_call->finish(etcdFailure(Code::Unavailable, "no leader").value());
        });
        m_leaderCheck.start(kLeaderCheckMs);
    }

    void received(const QByteArray &message) final
    {
        ++m_unanswered;
        if (m_context->guard.isReady(auth::Access::Read))
            return handle(message);
        m_waitingBytes += message.size() + 256;
        if (m_waitingBytes > kMaxWaitingBytes)
            return m_call->finish(
                etcdFailure(Code::ResourceExhausted, "too many requests").value());
        m_context->guard.whenReady(
            auth::Access::Read, [weak = weak_from_this(), message](const auto &) {
                if (const auto self = weak.lock())
                    self->handle(message);
            });
    }

protected:
    virtual void handle(const QByteArray &message) = 0;
    /// Ending the call may release this object, so it is kept while `action` runs.
    void onTimeout(QTimer &timer, const std::function<void()> &action)
    {
        timer.callOnTimeout([this, action] {
            const auto self = shared_from_this();
            action();
        });
    }

    ContextPtr m_context;
    CallPtr m_call;
    qsizetype m_unanswered = 0;

private:
    QTimer m_leaderCheck;
    qsizetype m_waitingBytes = 0;
};

class KeepAliveStream final : public CallStream {
public:
    using CallStream::CallStream;

    void inputEnded() override
    {
        m_inputEnded = true;
        if (m_unanswered == 0)
            m_call->finish();
    }

private:
    void handle(const QByteArray &message) override
    {
        const auto request = m_call->read<kv::LeaseKeepAliveRequest>(message);
        const auto allowed = request ? m_context->guard.check(*m_call, {}) : fail(request.error());
        if (!allowed)
            return m_call->finish(allowed.error());
        m_context->keyspace->call(*request, [this, weak = weak_from_this()](const auto &response) {
            if (const auto self = weak.lock())
                renewed(response);
        });
    }
    void renewed(Result<kv::LeaseKeepAliveResponse> response)
    {
        if (!response)
            return m_call->finish(response.error());
        response->header = m_context->header(response->header.revision);
        m_call->send(*response);
        if (--m_unanswered == 0 && m_inputEnded)
            m_call->finish();
    }

    bool m_inputEnded = false;
};

class WatchStream final : public CallStream {
public:
    WatchStream(const ContextPtr &context, const CallPtr &call)
        : CallStream(context, call)
    {
        m_progressRetry.setSingleShot(true);
        onTimeout(m_progressRetry, [this] { reportProgress(); });
        onTimeout(m_progressNotify, [this] { notifyIdleWatches(); });
    }

    void inputEnded() override {} // the watches go on
    void writable() override
    {
        m_paused = false;
        for (const auto &[id, entry] : m_watches)
            entry.watch->resume();
    }

private:
    struct Entry {
        std::unique_ptr<kv::Watch> watch;
        Needs needs;
        qint64 startRevision = 0;
        bool notifies = false;
        bool fragments = false;
        bool idle = true;

        /// A revision before the start would make the client resume too early.
        std::optional<qint64> progress() const
        {
            const auto revision = watch->progress();
            return revision && *revision + 1 >= startRevision ? revision : std::nullopt;
        }
    };

    void handle(const QByteArray &message) override
    {
        auto request = m_call->read<kv::WatchRequest>(message);
        if (!request)
            return m_call->finish(request.error());
        if (request->create)
            create(std::move(*request->create));
        else if (request->cancel && m_watches.erase(request->cancel->watchId) > 0)
            send({{}, request->cancel->watchId, false, true});
        else if (request->progress && m_watches.size() <= kMaxWatchesForPromptProgress)
            reportProgress();
        else if (request->progress && !m_progressRetry.isActive())
            m_progressRetry.start(kProgressRetryMs);
    }

    /// Empty if the caller may watch. Clients match this form of a status to renew their token.
    QByteArray denial(const Needs &needs)
    {
        const auto allowed = m_context->guard.check(*m_call, needs);
        if (allowed)
            return {};
        const Code status = grpc::statusOf(allowed.error());
        const QByteArray name = status == Code::Unauthenticated   ? "Unauthenticated"
                                : status == Code::InvalidArgument ? "InvalidArgument"
                                                                  : "PermissionDenied";
        return "rpc error: code = " + name + " desc = " + allowed.error().message.toUtf8();
    }

    void create(kv::WatchCreateRequest request)
    {
        const QByteArray lowest(1, '\0');
        if (request.key.isEmpty())
            request.key = lowest;
        Needs needs{{KeyAccess::of(request.key, request.rangeEnd, auth::Access::Read)}};
        const auto refuse = [this](const QByteArray &why) {
            send({{}, kNoWatchId, true, true, 0, why});
        };
        if (const QByteArray reason = denial(needs); !reason.isEmpty())
            return refuse(reason);
        if (!request.rangeEnd.isEmpty() && request.rangeEnd != lowest &&
            request.key >= request.rangeEnd)
            return refuse("mvcc: watcher range is empty");
        if (request.watchId != 0 && m_watches.contains(request.watchId))
            return refuse("mvcc: duplicate watch ID provided on the WatchStream");
        if (m_context->keyspace->status().watchers >= kMaxWatches)
            return refuse("etcdserver: too many watches");
        while (request.watchId == 0 && m_watches.contains(m_nextId))
            ++m_nextId;
        const qint64 id = request.watchId != 0 ? request.watchId : m_nextId++;
        auto watch = m_context->keyspace->watch(request, [this, id](kv::WatchResponse response) {
            const auto self = shared_from_this();
            deliver(id, std::move(response));
        });
        if (m_paused)
            watch->pause();
        m_watches[id] = {
            std::move(watch), std::move(needs), request.startRevision, request.progressNotify,
            request.fragment};
        if (request.progressNotify && !m_progressNotify.isActive())
            m_progressNotify.start(kProgressNotifyMs);
        send({{}, id, true});
    }

    void deliver(qint64 id, kv::WatchResponse response)
    {
        Entry &entry = m_watches.at(id);
        entry.idle = false;
        if (const QByteArray reason = denial(entry.needs); !reason.isEmpty())
            response = {{}, id, false, true, 0, reason};
        response.watchId = id;
        if (response.canceled)
            m_watches.erase(id);
        else if (entry.fragments)
            sendFragments(response);
        send(std::move(response));
    }

    /// Sends all but the last fragment, whose events remain in `response`.
    void sendFragments(kv::WatchResponse &response)
    {
        qsizetype bytes = 0;
        response.fragment = true;
        for (kv::Event &event : std::exchange(response.events, {})) {
            const qsizetype size = kv::encode(event).size();
            if (bytes > 0 && bytes + size > kFragmentBytes) {
                send(response);
                response.events.clear();
                bytes = 0;
            }
            bytes += size;
            response.events.push_back(std::move(event));
        }
        response.fragment = false;
    }

    /// The response promises that no watch of the stream has an earlier event left.
    void reportProgress()
    {
        if (const auto allowed = m_context->guard.check(*m_call, {}); !allowed)
            return m_call->finish(allowed.error());
        qint64 revision = m_context->keyspace->status().revision;
        for (const auto &[id, entry] : m_watches) {
            const auto reached = entry.progress();
            if (!reached && !m_paused && entry.startRevision <= revision)
                m_progressRetry.start(kProgressRetryMs);
            if (!reached)
                return;
            revision = std::min(revision, *reached);
        }
        m_progressRetry.stop();
        send({m_context->header(revision), kNoWatchId});
    }

    void notifyIdleWatches()
    {
        for (auto &[id, entry] : m_watches) {
            const auto revision = entry.progress();
            if (std::exchange(entry.idle, true) && entry.notifies && revision)
                send({m_context->header(*revision), id});
        }
    }

    void send(kv::WatchResponse response)
    {
        const bool isDated = response.header.revision != 0 || response.compactRevision != 0;
        response.header = m_context->header(
            isDated ? response.header.revision : m_context->keyspace->status().revision);
        if (m_call->send(response) || std::exchange(m_paused, true))
            return;
        for (const auto &[id, entry] : m_watches)
            entry.watch->pause();
    }

    std::map<qint64, Entry> m_watches;
    qint64 m_nextId = 0;
    bool m_paused = false;
    QTimer m_progressRetry;
    QTimer m_progressNotify;
};

} // namespace

std::shared_ptr<grpc::ServerCall::Listener>
watchStream(const ContextPtr &context, const CallPtr &call)
{
    return std::make_shared<WatchStream>(context, call);
}

std::shared_ptr<grpc::ServerCall::Listener>
keepAliveStream(const ContextPtr &context, const CallPtr &call)
{
    return std::make_shared<KeepAliveStream>(context, call);
}

} // namespace qd::etcd::v3
