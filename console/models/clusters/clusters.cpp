// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/clusters.h"

#include "console/capture/recorder.h"
#include "console/capture/replay_client.h"

#include <QFileInfo>
#include <QQmlEngine>

namespace qd::models {
namespace {

constexpr const char *kClustersProperty = "qdClusters";

} // namespace

Clusters::Clusters(Connector &connector, const Clock &clock)
    : m_connector(connector)
    , m_clock(clock)
{
    m_current = &createSession();
}

Clusters::~Clusters()
{
    for (const auto &session : m_sessions)
        session->disconnect(this);
}

void Clusters::install(QQmlEngine &engine)
{
    QQmlEngine::setObjectOwnership(this, QQmlEngine::CppOwnership);
    engine.setProperty(kClustersProperty, QVariant::fromValue(this));
}

Clusters *Clusters::create(QQmlEngine *engine, QJSEngine *)
{
    return engine->property(kClustersProperty).value<Clusters *>();
}

ConsoleSession &Clusters::createSession()
{
    ConsoleSession *const session =
        m_sessions.emplace_back(std::make_unique<ConsoleSession>(m_connector, m_clock)).get();
    QQmlEngine::setObjectOwnership(session, QQmlEngine::CppOwnership);
    connect(session, &ConsoleSession::linkChanged, this, [=, this] { update(*session); });
    connect(session, &ConsoleSession::aboutToConnect, this, [=, this](const QString &profile) {
        if (ConsoleSession *const twin = find(profile); twin && twin != session)
            twin->disconnectFrom(); // it has been paired again
        if (m_readOnlyLocked)
            session->lockReadOnly();
        m_lastProfiles.insert(session, profile);
    });
    Q_EMIT created(session);
    return *session;
}

void Clusters::update(ConsoleSession &session)
{
    if (m_recording && session.link() == ConsoleSession::Live && session.recorder())
        session.recorder()->start();
    const bool isOpen = session.link() != ConsoleSession::Offline;
    if (isOpen == m_open.contains(&session))
        return;
    if (isOpen) {
        assignColor(session);
        m_open.append(&session);
    } else {
        m_open.removeOne(&session);
    }
    Q_EMIT sessionsChanged();
}

/// A cluster without a remembered color gets the first one that no open cluster has.
void Clusters::assignColor(ConsoleSession &session)
{
    if (session.colorIndex() >= 0)
        return;
    QSet<int> used;
    for (const ConsoleSession *other : std::as_const(m_open))
        used.insert(other->colorIndex());
    int index = 0;
    while (used.contains(index) && index < ConsoleSession::kColorCount - 1)
        ++index;
    session.setColorIndex(index);
}

void Clusters::setCurrent(ConsoleSession *session)
{
    if (!session || session == m_current)
        return;
    m_previous = std::exchange(m_current, session);
    Q_EMIT changed();
}

ConsoleSession *Clusters::find(const QString &profile) const
{
    for (const auto &session : m_sessions) {
        const bool isPreparing = !session->notice().isEmpty() && !session->client();
        if (isPreparing
                ? m_lastProfiles.value(session.get()) == profile
                : session->client() && !session->isRecorded() && session->profile() == profile)
            return session.get();
    }
    return nullptr;
}

/// Prefers the visible session, then the one that last showed this profile.
Result<ConsoleSession *> Clusters::idleSession(const QString &profile)
{
    const auto isIdle = [](const ConsoleSession *session) {
        return !session->client() && session->notice().isEmpty();
    };
    if (isIdle(m_current))
        return m_current;
    ConsoleSession *idle = nullptr;
    for (const auto &session : m_sessions) {
        if (isIdle(session.get()) && (!idle || m_lastProfiles.value(session.get()) == profile))
            idle = session.get();
    }
    if (!idle && m_sessions.size() == kMaxSessions)
        return fail(
            code::limit,
            tr("%1 clusters are open, which is the limit. Close one first.").arg(kMaxSessions));
    return idle ? idle : &createSession();
}

void Clusters::open(const QString &profile)
{
    if (ConsoleSession *const session = find(profile))
        return setCurrent(session);
    const auto idle = idleSession(profile);
    if (!idle)
        return Q_EMIT m_current->failed(
            tr("Cannot connect to %1").arg(profile), idle.error().text());
    setCurrent(*idle);
    m_current->connectTo(profile);
}

void Clusters::add()
{
    const auto idle = idleSession({});
    if (!idle)
        return Q_EMIT m_current->failed(tr("Cannot add a cluster"), idle.error().text());
    Q_EMIT(*idle)->profilesChanged();
    setCurrent(*idle);
}

void Clusters::close(ConsoleSession *session)
{
    if (!session)
        return;
    session->disconnectFrom();
    if (session == m_current)
        cycle(0);
}

void Clusters::cycle(int step)
{
    if (m_open.isEmpty())
        return;
    const qsizetype index = m_open.indexOf(m_current);
    if (step == 0 || index < 0)
        setCurrent(m_open.contains(m_previous) ? m_previous : m_open.first());
    else
        setCurrent(m_open.at((index + step + m_open.size()) % m_open.size()));
}

void Clusters::disconnectAll()
{
    for (const auto &session : m_sessions)
        session->disconnectFrom();
}

Result<void> Clusters::replay(const QString &name, capture::Capture capture)
{
    const auto idle = idleSession({});
    if (!idle)
        return fail(idle.error());
    m_lastProfiles.remove(*idle);
    (*idle)->openRecording(name, std::make_unique<capture::ReplayClient>(std::move(capture)));
    setCurrent(*idle);
    return {};
}

Result<void> Clusters::loadCapture(const QString &path)
{
    return capture::Capture::load(path).and_then([&](const capture::Capture &capture) {
        return replay(QFileInfo(path).completeBaseName(), capture);
    });
}

void Clusters::openCapture(const QUrl &file)
{
    if (const auto loaded = loadCapture(file.toLocalFile()); !loaded)
        Q_EMIT m_current->failed(tr("Cannot open the capture"), loaded.error().text());
}

void Clusters::withSnapshot(
    const QString &failure, std::function<Result<void>(capture::Capture)> use)
{
    const auto finish = [this, failure, use = std::move(use)](Result<capture::Capture> capture) {
        if (const auto used = std::move(capture).and_then(use); !used)
            Q_EMIT m_current->failed(failure, used.error().text());
    };
    if (const capture::ReplayClient *const replay = m_current->replay())
        finish(replay->capture());
    else if (capture::Recorder *const recorder = m_current->recorder())
        recorder->snapshot().spawn(recorder, finish);
}

void Clusters::saveCapture(const QUrl &file)
{
    withSnapshot(
        tr("Cannot save the capture"),
        [this, path = file.toLocalFile()](const capture::Capture &capture) {
            return capture.save(path).map(
                [&] { Q_EMIT m_current->done(tr("Capture saved to %1").arg(path)); });
        });
}

void Clusters::rewind()
{
    withSnapshot(
        tr("Cannot rewind"), [this, name = m_current->profile()](const capture::Capture &capture) {
            return replay(name, capture);
        });
}

} // namespace qd::models
