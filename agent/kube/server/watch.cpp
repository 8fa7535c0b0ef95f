// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/conversion.h"
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/engine/view.h"
#include "agent/kube/server/handlers.h"
#include "agent/kube/server/versioned_filter.h"
#include "agent/kube/streams/engine/streamed_body.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

/// How often a watch confirms that this node has a quorum, and sends a bookmark if one is due.
constexpr int kWatchCheckMs = 3'000;
/// A leader election can fail one check.
constexpr int kMaxFailedChecks = 2;
constexpr int kWatchRetryMs = 500;
constexpr qint64 kMaxWatchSeconds = 3'600;

/// One watch, owned by its response. A client that reads slowly is not sent more; it catches up
/// from the cache's history later, and gets 410 if that no longer reaches back far enough.
class ApiWatch final : public QObject, public std::enable_shared_from_this<ApiWatch> {
public:
    ApiWatch(
        const Context &context, http::Answer answer, streams::StreamedBody body,
        ReadOptions options, View view)
        : m_context(context)
        , m_cache(context.cache)
        , m_answer(std::move(answer))
        , m_body(std::move(body))
        , m_options(std::move(options))
        , m_view(std::move(view))
        , m_versioned(takeVersionedFields(m_view.resource(), m_options.filter))
    {
    }

    /// The cache must be current.
    void start()
    {
        const quint64 version = m_options.resourceVersion.value_or(0);
        m_revision = m_cache.revision();
        m_owesInitialBookmark = m_options.sendInitialEvents.value_or(false);
        if (m_options.sendInitialEvents.value_or(version == 0)) {
            auto objects = selectPage(m_cache.state(), {}, m_options.filter, {}, 0).objects;
            // A client that waits for no bookmark resumes from the last event that it received.
            if (!m_owesInitialBookmark)
                std::ranges::stable_sort(objects, {}, &Object::resourceVersion);
            for (const ObjectPtr &object : objects)
                m_pending.push_back({"ADDED", object});
        } else if (version != 0) {
            m_revision = std::min(m_revision, version);
        }
        m_reportedRevision = m_revision;
        connect(&m_cache, &Cache::changed, this, &ApiWatch::onChange);
        connect(&m_cache, &Cache::historyLost, this, [this] {
            end(expiredError(m_revision, m_cache.historyStart()));
        });
        const qint64 seconds = m_options.timeoutSeconds > 0
                                   ? std::min(m_options.timeoutSeconds, kMaxWatchSeconds)
                                   : kMaxWatchSeconds;
        QTimer::singleShot(std::chrono::seconds(seconds), this, [this] { end(std::nullopt); });
        QTimer::singleShot(kWatchCheckMs, this, &ApiWatch::checkQuorum);
        m_body.begin(m_answer, jsonResponse(200, QByteArray()).fields);
        m_answer.hold(shared_from_this());
        catchUp();
    }

private:
    void catchUp()
    {
        const auto keepAlive = shared_from_this();
        m_isBehind = false;
        sendPending();
        if (m_isBehind)
            return;
        if (std::exchange(m_owesInitialBookmark, false))
            send("BOOKMARK", m_view.bookmark(m_revision, true));
        if (m_revision < m_cache.historyStart())
            return end(expiredError(m_revision, m_cache.historyStart()));
        replayHistory(false);
    }

    void replayHistory(bool evenIfBehind)
    {
        const std::deque<Change> &history = m_cache.history();
        for (auto change = changesAfter(history, m_revision); change != history.end(); ++change) {
            if (evenIfBehind)
                m_revision = change->revision;
            onChange(*change);
        }
    }

    void onChange(const Change &change)
    {
        // The client watches again, and gets the new schema or 404.
        if (const auto &custom = m_view.resource().custom;
            custom && change.object().key == custom->definition->key &&
            change.revision > custom->definition->resourceVersion &&
            !(change.after && change.after->deleting))
            QTimer::singleShot(0, this, [this] { end(std::nullopt); });
        // Changes that share a revision stay together, because a watch resumes by revision.
        if (m_isBehind && change.revision != m_revision)
            return;
        m_revision = change.revision;
        if (const auto event = watchEventOf(m_options.filter, change)) {
            if (!m_versioned)
                m_reportedRevision = m_revision;
            else if (qstrcmp(event->type, "MODIFIED") == 0)
                m_pending.push_back({nullptr, change.before});
            m_pending.push_back(*event);
            sendPending();
        }
    }

    /// The watch also counts as behind while it waits for a conversion.
    void sendPending()
    {
        const auto keepAlive = shared_from_this();
        const auto &custom = m_view.resource().custom;
        for (; !m_pending.empty() && !m_isBehind; m_pending.pop_front()) {
            const WatchEvent &event = m_pending.front();
            if (custom && custom->hasWebhook() &&
                stringAt(event.object->json, "apiVersion") != custom->apiVersion()) {
                m_isBehind = true;
                convertPending().spawn(this, [this](const Result<void> &converted) {
                    converted ? catchUp() : end(converted.error());
                });
                return;
            }
            if (m_versioned)
                sendIfSelected(event);
            else
                sendObject(event.type, *event.object);
        }
    }

    /// An event without a type holds the previous version of the next event's object.
    void sendIfSelected(const WatchEvent &event)
    {
        const Object &object = *event.object;
        const ObjectPtr before = std::exchange(m_before, event.type ? nullptr : event.object);
        const bool matched = before && m_versioned->matches(*before);
        if (event.type && m_versioned->matches(object))
            sendObject(before && !matched ? "ADDED" : event.type, object);
        else if (matched)
            sendObject(
                "DELETED", *makeObject(object.key.kind, before->json, object.resourceVersion));
    }

    Task<> convertPending()
    {
        co_await yield(); // leaves the cache's signal
        // One call also covers the changes that have accumulated.
        if (!m_owesInitialBookmark && m_revision >= m_cache.historyStart())
            replayHistory(true);
        std::vector<ObjectPtr> objects;
        std::ranges::transform(m_pending, std::back_inserter(objects), &WatchEvent::object);
        QD_CO_TRY_ASSIGN(
            converted,
            co_await registry::convertAll(&m_cache.state(), objects, m_view.resource().version()));
        for (size_t i = 0; i < converted->size(); ++i)
            m_pending[i].object = converted->at(i);
        co_return {};
    }

    void sendObject(const char *type, const Object &object)
    {
        send(type, m_view.object(object, m_context.nowMs(), !std::exchange(m_sentColumns, true)));
    }

    void send(const char *type, const QByteArray &object)
    {
        const auto keepAlive = shared_from_this();
        if (m_body.part(
                m_answer, R"({"type":")" + QByteArray(type) + R"(","object":)" + object + "}\n"))
            return;
        m_isBehind = true;
        m_answer.whenRoom([weak = weak_from_this()] {
            if (const auto self = weak.lock())
                self->catchUp();
        });
    }

    void sendBookmark()
    {
        if (m_options.bookmarks && !m_isBehind &&
            std::exchange(m_reportedRevision, m_revision) != m_revision)
            send("BOOKMARK", m_view.bookmark(m_revision, false));
    }

    void checkQuorum()
    {
        syncCache(m_cache).spawn(this, [this](const Result<void> &synced) {
            m_failedChecks = synced ? 0 : m_failedChecks + 1;
            if (m_failedChecks == kMaxFailedChecks)
                return end(synced.error());
            QTimer::singleShot(
                synced ? kWatchCheckMs : kWatchRetryMs, this, &ApiWatch::checkQuorum);
            if (synced)
                sendBookmark();
        });
    }

    void end(const std::optional<Error> &error)
    {
        const auto keepAlive = shared_from_this();
        if (error)
            send("ERROR", toCompactJson(toStatus(*error)));
        else
            sendBookmark();
        m_body.end(m_answer);
    }

    const Context &m_context;
    Cache &m_cache;
    http::Answer m_answer;
    streams::StreamedBody m_body;
    ReadOptions m_options;
    View m_view;
    std::optional<Filter> m_versioned;
    ObjectPtr m_before;
    std::deque<WatchEvent> m_pending;
    quint64 m_revision = 0;         ///< every change up to it has been handled
    quint64 m_reportedRevision = 0; ///< from which the client would resume
    int m_failedChecks = 0;
    bool m_isBehind = false;
    bool m_owesInitialBookmark = false;
    bool m_sentColumns = false;
};

} // namespace

Task<> serveWatch(const Context &context, CallPtr call)
{
    const auto options = parseReadOptions(call->route, call->query);
    const auto view = View::negotiate(
        *call->route.resource, call->header("Accept"), queryText(call->query, "includeObject"));
    if (!options || !view)
        co_return fail(options ? view.error() : options.error());
    QD_CO_TRY(co_await syncCacheTo(context.cache, options->resourceVersion.value_or(0)));
    QD_CO_TRY_ASSIGN(
        body,
        streams::StreamedBody::negotiate(call->request(), streams::StreamedBody::Messages::Text));
    const auto watch = std::make_shared<ApiWatch>(context, call->answer, *body, *options, *view);
    watch->start();
    co_return {};
}

} // namespace qd::kube::server
