// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/feed.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/kube/server/engine/node_name.h"
#include "agent/node/workers/channel.h"
#include "agent/node/workers/engine/urgency.h"
#include "agent/node/workers/engine/write_policy.h"
#include "agent/store/client/key_mirror.h"
#include "agent/store/client/operations.h"
#include "agent/store/v2/command.h"
#include "agent/update/delta/make_delta.h"
#include "shared/async/request_queue.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/worker_feed.h"

#include <map>

namespace qd::workers {
namespace {

/// Beyond its snapshot. A worker that is further behind reconnects and gets a new one.
constexpr qsizetype kMaxBacklogBytes = 32 << 20;
constexpr int kKeepCompressedMs = 10'000;
/// A tick lasts 1 ms for each connected worker, up to this.
constexpr int kMaxTickMs = 500;

struct Session : QObject {
    Worker worker;
    std::unique_ptr<Channel> channel;
    bool isSyncing = false; ///< for the snapshot
    bool isAttached = false;
    qsizetype snapshotBytes = 0;
    int requests = 0; ///< in flight
};

/// Making a change smaller pays only if several workers receive it.
Message::Type typeFor(const Change &change, bool isForSeveral)
{
    using Type = Message::Type;
    constexpr qsizetype kMinCompressedBytes = 1024;
    if (change.isRemoval)
        return Type::Remove;
    if (!isForSeveral || change.node.value.size() < kMinCompressedBytes)
        return Type::Put;
    return change.previous.isEmpty() ? Type::Compressed : Type::Delta;
}

QByteArray encodeChange(const Change &change, Message::Type type)
{
    store::Event event{.node = change.node};
    if (type == Message::Type::Delta) {
        const auto patch = update::delta::makePatch(change.node.value, change.previous, 1);
        if (!patch)
            return encodeChange(change, Message::Type::Put);
        event.node.value = *patch;
    }
    const QByteArray payload = store::encodeOutcome(event);
    return Channel::encode(
        {type, 0, type == Message::Type::Compressed ? qCompress(payload) : payload});
}

/// The last frame that was encoded, so that the workers that receive the same change share the
/// work.
class CachedFrame {
public:
    const QByteArray &encode(const Change &change, Message::Type type)
    {
        const store::Node &node = change.node;
        if (!m_frame.isEmpty() && m_last.isRemoval == change.isRemoval &&
            m_last.node.key == node.key && m_last.node.modifiedIndex == node.modifiedIndex &&
            m_last.node.ttl == node.ttl && m_last.node.value.isSharedWith(node.value))
            return m_frame;
        m_last = change;
        return m_frame = encodeChange(change, type);
    }

private:
    Change m_last;
    QByteArray m_frame;
};

class Feed : public QObject {
public:
    Feed(store::StoreClient &store, const control::Membership &membership, const Clock &clock)
        : m_store(store)
        , m_membership(membership)
        , m_clock(clock)
    {
    }
    void accept(const rpc::CallOf<api::kWorkerFeed> &call);

private:
    Result<Worker> describe(const QString &machineId) const;
    void startMirrors();
    void load(const store::Node &root);
    void apply(const store::Event &event);
    void broadcast();
    void sendSnapshot(Session &session);
    void sync(Session &session, store::EventHandler done);
    Result<void> serve(Session &session, const Message &message);
    void
    write(Session &session, const store::WriteRequest &request, const store::EventHandler &reply);
    void close(const QString &machineId, const Error &reason);

    store::StoreClient &m_store;
    const control::Membership &m_membership;
    const Clock &m_clock;
    Views m_views;
    quint64 m_index = 0;
    std::map<QString, std::unique_ptr<Session>> m_sessions; ///< by machine ID
    QSet<QString> m_staleRoots;                             ///< that have no watch
    /// By key: the large values of recent snapshots. When a voter fails, all its workers arrive at
    /// once, and each needs every EndpointSlice.
    QHash<QString, CachedFrame> m_compressed;
    SingleShotTimer m_dropCompressed{[this] { m_compressed = {}; }, kKeepCompressedMs};
    QSet<QString> m_unflushed; ///< the workers with changes that wait for the end of the tick
    SingleShotTimer m_tick{[this] { broadcast(); }};
    std::vector<std::unique_ptr<store::Mirror>> m_mirrors;
};

Result<Worker> Feed::describe(const QString &machineId) const
{
    const QList<control::Member> members = m_membership.members();
    const auto own = std::ranges::find(members, machineId, &control::Member::nodeId);
    if (own == members.end() || !own->worker)
        return fail(code::notFound, QStringLiteral("%1 is not a worker").arg(machineId));
    QStringList voterNames;
    for (const control::Member &member : members) {
        if (!member.worker)
            voterNames.append(member.name);
    }
    using kube::server::nodeNameOf;
    return Worker{
        machineId,
        own->address,
        {nodeNameOf(own->name, machineId, voterNames),
         nodeNameOf(own->name, machineId, {own->name})}};
}

void Feed::accept(const rpc::CallOf<api::kWorkerFeed> &call)
{
    if (call->version < kFeedVersion) // a newer worker must also speak this version
        return call.reply(fail(code::unsupported, QStringLiteral("Unknown feed version")));
    const auto worker = describe(call.caller().identity.nodeId);
    if (!worker)
        return call.reply(fail(worker.error()));
    const auto stream = call.raw()->stream();
    if (!stream)
        return;
    const QString id = worker->machineId;
    close(id, {code::conflict, QStringLiteral("The worker has connected again")});
    Session &session = *(m_sessions[id] = std::make_unique<Session>());
    session.worker = *worker;
    session.channel = std::make_unique<Channel>(
        stream, Channel::Callbacks{
                    [this, &session](const Message &message) { return serve(session, message); },
                    [this, id](const Error &reason) { close(id, reason); }});
    if (m_mirrors.empty())
        startMirrors();
    sendSnapshot(session);
}

void Feed::close(const QString &machineId, const Error &reason)
{
    const auto session = m_sessions.extract(machineId);
    if (!session)
        return;
    m_unflushed.remove(machineId);
    session.mapped()->channel->end(reason);
    if (session.mapped()->isAttached)
        m_views.detach(machineId);
}

void Feed::startMirrors()
{
    for (const QString &root : sharedRoots()) {
        const auto reset = [this, root](const store::Node *listing) {
            m_views.remove(root, 0, m_clock.monotonicMs());
            if (listing != nullptr)
                load(*listing);
            m_staleRoots.remove(root);
            // Later, because the mirror starts its watch only after this callback.
            QTimer::singleShot(0, this, [this] {
                for (const auto &session : m_sessions)
                    sendSnapshot(*session.second);
            });
        };
        const auto interrupted = [this, root](const Error &error) {
            m_staleRoots.insert(root);
            while (!m_sessions.empty())
                close(QString(m_sessions.begin()->first), error);
        };
        m_staleRoots.insert(root);
        m_mirrors.push_back(std::make_unique<store::Mirror>(
            m_store, store::Mirror::Options{.key = root},
            store::Mirror::Callbacks{reset, std::bind_front(&Feed::apply, this), interrupted}));
        m_mirrors.back()->start();
    }
}

void Feed::load(const store::Node &root)
{
    store::forEachNode(root, [this](const store::Node &node) {
        if (!node.dir)
            m_views.put(node, m_clock.monotonicMs());
    });
}

void Feed::apply(const store::Event &event)
{
    const store::Node &node = event.node;
    const bool isRemoval = store::isRemoval(event);
    m_index = std::max(m_index, node.modifiedIndex);
    const qint64 now = m_clock.monotonicMs();
    if (node.dir && !isRemoval && !m_views.find(node.key))
        return;
    const Views::Deliveries deliveries = isRemoval || node.dir
                                             ? m_views.remove(node.key, node.modifiedIndex, now)
                                             : m_views.put(node, now);
    if (deliveries.isEmpty())
        return;
    const bool isForSeveral = deliveries.size() > 1;
    std::map<std::pair<Message::Type, QString>, CachedFrame> frames;
    const QByteArray commit = Channel::encode({Message::Type::Commit, node.modifiedIndex});
    for (auto it = deliveries.begin(); it != deliveries.end(); ++it) {
        Session &session = *m_sessions.at(it.key());
        for (const Change &change : *it) {
            const Message::Type type = typeFor(change, isForSeveral);
            session.channel->queue(frames[{type, change.node.key}].encode(change, type));
        }
        session.channel->queue(commit);
        if (isForSeveral)
            m_unflushed.insert(it.key());
        else
            session.channel->flush();
        if (session.channel->queuedBytes() > session.snapshotBytes + kMaxBacklogBytes)
            session.channel->end({code::limit, QStringLiteral("The worker is too far behind")});
    }
    if (!m_tick.isActive())
        broadcast();
}

/// A write to each socket costs far more than the change in it. So a lone change leaves at once,
/// and those that follow within a tick leave together.
void Feed::broadcast()
{
    if (m_unflushed.isEmpty())
        return;
    for (const QString &id : std::exchange(m_unflushed, {}))
        m_sessions.at(id)->channel->flush();
    m_tick.start(std::min(int(m_sessions.size()), kMaxTickMs));
}

/// The store reports a watch's events before the response to a later read. So when `done` runs,
/// the views include every write that was acknowledged before this call.
void Feed::sync(Session &session, store::EventHandler done)
{
    const auto finish = [this, alive = QPointer(&session),
                         done = std::move(done)](const Result<store::Event> &read) {
        if (!alive)
            return;
        if (!isOkOrKeyNotFound(read))
            return done(read);
        const quint64 index = store::storeIndex(read);
        done(store::Event{
            .etcdIndex = std::max(index, m_index), .raftIndex = read ? read->raftIndex : 0});
    };
    m_store.get({.key = kFleetRoot + "/engine/version", .quorum = true}, finish);
}

/// Only a voter with a quorum sends one, so a worker's copy never goes back in time.
void Feed::sendSnapshot(Session &session)
{
    if (!m_staleRoots.isEmpty() || std::exchange(session.isSyncing, true))
        return;
    sync(session, [this, &session](const Result<store::Event> &synced) {
        if (!synced)
            return session.channel->end(synced.error());
        session.isAttached = true;
        CachedFrame plain;
        const QList<Change> view = m_views.attach(session.worker.machineId, m_clock.monotonicMs());
        for (const Change &change : view) {
            const Message::Type type = typeFor(change, true);
            CachedFrame &frame = type == Message::Type::Put ? plain : m_compressed[change.node.key];
            session.channel->queue(frame.encode(change, type));
        }
        session.channel->send({Message::Type::Snapshot, synced->etcdIndex});
        m_dropCompressed.schedule();
        session.snapshotBytes = session.channel->queuedBytes();
    });
}

Result<void> Feed::serve(Session &session, const Message &message)
{
    if (!session.isAttached || ++session.requests > kMaxRequestsInFlight ||
        session.channel->queuedBytes() > session.snapshotBytes + kMaxBacklogBytes)
        return fail(code::limit, QStringLiteral("Too many requests"));
    const auto reply = [alive = QPointer(&session),
                        id = message.number](Result<store::Event> outcome) {
        if (!alive)
            return;
        --alive->requests;
        if (outcome)
            outcome->prevNode.reset(); // it may be another node's
        alive->channel->send({Message::Type::Reply, id, store::encodeOutcome(outcome)});
    };
    if (message.type == Message::Type::Sync) {
        sync(session, reply);
        return {};
    }
    const auto request = store::decodeRequest(message.payload);
    if (message.type != Message::Type::Write || !request)
        return fail(code::corrupt, QStringLiteral("The worker sent an invalid message"));
    if (request->key.contains(u"/subnets/")) { // it reports a new address after it has connected
        QD_TRY_ASSIGN(current, describe(session.worker.machineId));
        session.worker.address = current->address;
    }
    if (const auto allowed = checkWrite(m_views, session.worker, *request); !allowed) {
        qCDebug(lcSecurity).noquote() << allowed.error().text();
        reply(fail(allowed.error()));
    } else {
        write(session, *request, reply);
    }
    return {};
}

/// A write waits but is never refused, because each worker has a limit of its own.
void Feed::write(
    Session &session, const store::WriteRequest &request, const store::EventHandler &reply)
{
    const bool overtakes = isUrgent(request) && !session.worker.pendingKeys.contains(request.key);
    session.worker.pendingKeys.append(request.key);
    const auto start = [this, alive = QPointer(&session), request,
                        reply](const Result<Seat> &seat) {
        if (!alive)
            return;
        m_store.write(request, [alive, key = request.key, reply, seat](const auto &outcome) {
            if (alive)
                alive->worker.pendingKeys.removeOne(key);
            reply(outcome);
        });
    };
    if (overtakes)
        return start({});
    RequestQueue::ofThread().submit(
        {Lane::Write, session.worker.machineId, request.value.size(), false}, start);
}

} // namespace

control::Feature startFeed(
    rpc::Methods &methods, store::StoreClient &store, const control::Membership &membership,
    const Clock &clock)
{
    auto feed = std::make_unique<Feed>(store, membership, clock);
    rpc::serve(methods, api::kWorkerFeed, feed.get(), &Feed::accept);
    return feed;
}

control::Feature startVoterFeed(const control::FeatureContext &context)
{
    if (context.isWorker)
        return nullptr;
    return startFeed(context.methods, context.store, context.membership, context.clock);
}

} // namespace qd::workers
