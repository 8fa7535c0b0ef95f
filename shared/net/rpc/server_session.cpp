// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/rpc/server_session.h"

#include "shared/base/log.h"
#include "shared/base/release.h"

#include <QCborArray>

namespace qd::rpc {
namespace {

constexpr qsizetype kPageRows = 2'000;
constexpr qsizetype kPageBytes = 512 * 1024;
constexpr int kProtocol = 1;
constexpr int kHelloMs = 5'000;
constexpr int kLongestMs = 600'000;

bool fits(const QByteArrayList &rows, qsizetype bytes)
{
    return rows.size() < kPageRows && bytes < kPageBytes;
}

} // namespace

ServerSession::ServerSession(
    std::unique_ptr<Connection> connection, Caller caller, const Server::About &about,
    const Methods &methods, Server *parent)
    : QObject(parent)
    , m_connection(std::move(connection))
    , m_caller(std::move(caller))
    , m_about(about)
    , m_methods(methods)
{
    m_connection->setIncoming([this](const QCborMap &frame) { return incoming(frame); });
    m_connection->setProducer([this] { return produce(); });
    connect(m_connection.get(), &Connection::closed, this, [this](const Error &why) {
        qCInfo(lcControl).noquote() << "disconnected" << m_caller.text() << why.text();
        const auto calls = std::exchange(m_calls, {});
        for (const auto &each : calls) {
            if (const CallPtr call = each.lock())
                call->abandon();
        }
        deleteLater();
    });
    QTimer::singleShot(kHelloMs, this, [this] {
        if (!m_greeted)
            m_connection->close(
                {code::deadline, QStringLiteral("The peer did not send hello."), {}, nullptr});
    });
}

ServerSession::~ServerSession()
{
    m_connection->disconnect(this);
    for (const Watch &watch : std::as_const(m_watches))
        disconnect(watch.notice);
}

bool ServerSession::incoming(const QCborMap &frame)
{
    if (const QCborValue cancel = frame.value(QLatin1String("cancel")); cancel.isInteger()) {
        if (const CallPtr call = m_calls.take(cancel.toInteger()).lock())
            call->abandon();
        return true;
    }
    const QCborValue id = frame.value(QLatin1String("id"));
    if (!id.isInteger() || !frame.value(QLatin1String("method")).isString() ||
        m_calls.contains(id.toInteger()))
        return false;
    const auto call =
        std::make_shared<Call>(*m_connection, id.toInteger(), frame, effectiveCaller(frame));
    if (!m_greeted) {
        const auto welcome = hello(*call);
        call->reply(welcome);
        if (!welcome)
            m_connection->close(welcome.error());
        return true;
    }
    if (const auto permitted = m_filter ? m_filter(*call) : Result<void>(); !permitted) {
        call->reply(fail(permitted.error()));
        return true;
    }
    begin(call);
    return true;
}

Caller ServerSession::effectiveCaller(const QCborMap &frame) const
{
    const QCborMap as = frame.value(QLatin1String("as")).toMap();
    if (as.isEmpty() || m_caller.identity.kind != security::Identity::Kind::Node)
        return m_caller;
    Caller out = m_caller;
    out.role = security::roleFromName(as.value(QLatin1String("role")).toString())
                   .value_or(security::Role::None);
    // `quarterdeckd token` sends only the role, and keeps no audit log.
    out.origin = as.value(QLatin1String("caller")).toString();
    out.isAudited = as.value(QLatin1String("audited")).toBool();
    if (out.origin.isEmpty())
        out.origin =
            QStringLiteral("%1 via %2").arg(security::roleName(out.role), m_caller.identity.name);
    return out;
}

Result<QCborMap> ServerSession::hello(const Call &call)
{
    if (call.method() != QLatin1String("hello"))
        return fail(code::badInput, QStringLiteral("The first call must be hello."));
    const qint64 version = call.params().value(QLatin1String("version")).toInteger();
    if (version != kProtocol)
        return fail(
            code::unsupported,
            QStringLiteral("Protocol version mismatch: the agent uses version %1, the client %2.")
                .arg(kProtocol)
                .arg(version));
    m_greeted = true;
    m_caller.release = releaseOf(call.params().value(QLatin1String("release")).toString());
    QCborMap welcome{
        {QStringLiteral("version"), kProtocol},
        {QStringLiteral("release"), thisRelease().toString()},
        {QStringLiteral("cluster"),
         QCborMap{
             {QStringLiteral("id"), m_about.clusterId},
             {QStringLiteral("name"), m_about.clusterName}}},
        {QStringLiteral("node"),
         QCborMap{
             {QStringLiteral("id"), m_about.nodeId}, {QStringLiteral("name"), m_about.nodeName}}},
        {QStringLiteral("role"), security::roleName(m_caller.role)},
        {QStringLiteral("features"), QCborArray{}}};
    // The connection's ends as the agent sees them, which shows a new node whether there is NAT.
    if (m_caller.identity.kind == security::Identity::Kind::Nobody) {
        welcome[QStringLiteral("from")] = m_connection->socket().peerAddress().toString();
        welcome[QStringLiteral("to")] = m_connection->socket().localAddress().toString();
    }
    return welcome;
}

void ServerSession::begin(const CallPtr &call)
{
    const qint64 id = call->m_id;
    m_methods.observe(*call);
    if (m_calls.size() >= m_connection->limits().callsInFlight) {
        call->reply(fail(
            code::limit, QStringLiteral("More than %1 calls are in flight on this connection.")
                             .arg(m_connection->limits().callsInFlight)));
        return;
    }
    const bool known = m_caller.identity.kind != security::Identity::Kind::Nobody;
    if (known && call->method() == QLatin1String("subscribe")) {
        subscribe(call);
        return;
    }
    if (known && call->method() == QLatin1String("unsubscribe")) {
        const qint64 sub = call->params().value(QLatin1String("sub")).toInteger();
        disconnect(m_watches.value(sub).notice);
        m_watches.remove(sub);
        call->reply(QCborMap{});
        return;
    }
    m_calls.insert(id, call);
    const QPointer<ServerSession> self(this);
    call->m_onSettled = [self, id] {
        if (self)
            self->forget(id);
    };
    if (call->deadlineMs() > 0) {
        const std::weak_ptr<Call> weak = call;
        QTimer::singleShot(qMin(call->deadlineMs(), kLongestMs), this, [weak] {
            const CallPtr late = weak.lock();
            if (!late || late->isSettled())
                return;
            const auto cancelled = std::exchange(late->m_cancelled, {});
            late->reply(fail(
                code::deadline, QStringLiteral("%1 exceeded its deadline.").arg(late->method())));
            if (cancelled)
                cancelled();
        });
    }
    m_methods.run(call);
}

void ServerSession::forget(qint64 id)
{
    m_calls.remove(id);
}

void ServerSession::subscribe(const CallPtr &call)
{
    const int most = m_connection->limits().subscriptions;
    if (m_watches.size() + m_subscribing >= most) {
        call->reply(fail(
            code::limit,
            QStringLiteral("More than %1 subscriptions on this connection.").arg(most)));
        return;
    }
    const QString name = call->params().value(QLatin1String("collection")).toString();
    if (const auto allowed = m_methods.checkSubscriber(name, call->caller()); !allowed) {
        call->reply(fail(allowed.error()));
        return;
    }
    ++m_subscribing;
    const QPointer<ServerSession> self(this);
    m_methods.askCollection(
        name, call->params().value(QLatin1String("params")).toMap(),
        [self, call](const Result<CollectionPtr> &found) {
            if (!self)
                return;
            --self->m_subscribing;
            call->reply(
                found ? Result<QCborMap>(self->watch(call->params(), *found))
                      : fail(found.error()));
            self->m_connection->pumpSoon();
        });
}

QCborMap ServerSession::watch(const QCborMap &params, const CollectionPtr &collection)
{
    Watch watch;
    watch.collection = collection;
    watch.packed = params.value(QLatin1String("packed")).toBool();
    const bool sameRun = params.value(QLatin1String("epoch")).toString() == collection->epoch();
    if (sameRun && params.value(QLatin1String("since")).isInteger())
        watch.revision = params.value(QLatin1String("since")).toInteger();
    watch.notice = connect(
        collection.get(), &LiveCollection::advanced, this, [this] { m_connection->pumpSoon(); });
    const qint64 sub = m_nextSub++;
    m_watches.insert(sub, watch);
    return QCborMap{
        {QStringLiteral("sub"), sub},
        {QStringLiteral("revision"), collection->revision()},
        {QStringLiteral("epoch"), collection->epoch()}};
}

bool ServerSession::produce()
{
    bool sent = false;
    for (auto it = m_watches.begin(); it != m_watches.end(); ++it)
        sent = (it->snapshot ? sendPage(it.key(), *it) : sendDeltas(it.key(), *it)) || sent;
    return sent;
}

bool ServerSession::sendPage(qint64 sub, Watch &watch)
{
    QByteArrayList rows;
    qsizetype bytes = 0;
    const auto &all = *watch.snapshot;
    auto it = watch.started ? all.upperBound(watch.position) : all.begin();
    for (; it != all.end() && fits(rows, bytes); ++it) {
        rows.append(watch.packed ? QCborValue(*it).toCbor() : *it);
        bytes += it->size();
        watch.position = it.key();
        watch.started = true;
    }
    const bool last = it == all.end();
    const QCborMap head{
        {QStringLiteral("sub"), sub},
        {QStringLiteral("seq"), ++watch.seq},
        {QStringLiteral("revision"), watch.revision},
        {QStringLiteral("last"), last}};
    m_connection->sendEncoded(encodeFrame(head, QStringLiteral("page"), rows));
    if (last)
        watch.snapshot.reset();
    return true;
}

bool ServerSession::sendDeltas(qint64 sub, Watch &watch)
{
    const LiveCollection &from = *watch.collection;
    if (watch.revision == from.revision())
        return false;
    const auto changed = watch.revision < 0 ? std::nullopt : from.changedSince(watch.revision);
    if (!changed) {
        watch.snapshot = from.rows();
        watch.revision = from.revision();
        watch.started = false;
        return sendPage(sub, watch);
    }
    QByteArrayList rows;
    QCborArray removed;
    qsizetype bytes = 0;
    const auto flush = [&](bool last) {
        const QCborMap head{
            {QStringLiteral("sub"), sub},
            {QStringLiteral("seq"), ++watch.seq},
            {QStringLiteral("removed"), removed},
            {QStringLiteral("revision"), from.revision()},
            {QStringLiteral("last"), last}};
        m_connection->sendEncoded(encodeFrame(head, QStringLiteral("rows"), rows));
        rows.clear();
        removed = {};
        bytes = 0;
    };
    for (const QString &key : *changed) {
        const auto it = from.rows().constFind(key);
        if (it == from.rows().constEnd())
            removed.append(key);
        else
            rows.append(*it);
        bytes += it == from.rows().constEnd() ? key.size() * 3 : it->size();
        if (!fits(rows, bytes))
            flush(false);
    }
    flush(true);
    watch.revision = from.revision();
    return true;
}

} // namespace qd::rpc
