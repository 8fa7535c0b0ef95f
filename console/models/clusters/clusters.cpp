// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/clusters.h"

#include "console/client/capture/recorder.h"
#include "console/client/capture/replay_client.h"
#include "console/client/kube/kubeconfig.h"
#include "console/client/kube/open_context.h"
#include "console/models/common/guarded_client.h"
#include "console/models/common/preferences.h"
#include "shared/formats/kube/labels.h"

#include <QDir>
#include <QFileInfo>
#include <QQmlEngine>

namespace qd::models {
namespace {

constexpr const char *kClustersProperty = "qdClusters";

QString sessionOwner(const QString &name, bool isCapture)
{
    return (isCapture ? QStringLiteral("capture/") : QStringLiteral("profile/")) + name;
}

kubeclient::ContextLink linkOf(const kubeclient::Kubeconfig::Context &context, bool isNarrowed)
{
    if (!context.isInvitation())
        return {.checksReadiness = true};
    const auto transportTo = [context](const QString &server) {
        auto other = context;
        other.cluster.insert("server", server);
        return kubeclient::contextTransport(other);
    };
    return {true, true, !isNarrowed, context.invited("hosts"), transportTo};
}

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
        m_sessions.emplace_back(std::make_unique<ConsoleSession>(m_connector, m_clock, this)).get();
    QQmlEngine::setObjectOwnership(session, QQmlEngine::CppOwnership);
    connect(session, &ConsoleSession::linkChanged, this, [=, this] { update(*session); });
    connect(session, &ConsoleSession::aboutToConnect, this, [=, this](const QString &profile) {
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
        if (!session.isKubernetesOnly() || m_lastProfiles.value(&session) == session.profile())
            m_owners.insert(&session, sessionOwner(session.profile(), session.isRecorded()));
        assignColor(session);
        m_open.append(&session);
    } else {
        m_open.removeOne(&session);
    }
    Q_EMIT sessionsChanged();
}

/// A cluster without a remembered color gets the one that other clusters use least.
void Clusters::assignColor(ConsoleSession &session)
{
    if (session.colorIndex() >= 0)
        return;
    QList<int> used;
    for (const ConsoleSession *other : std::as_const(m_open)) {
        if (other->isRecorded() || other->isKubernetesOnly())
            used.append(other->colorIndex());
    }
    const QList<ProfileEntry> profiles = m_connector.profiles();
    for (const ProfileEntry &profile : profiles) {
        const QString key = Preferences::clusterKey(profile.name, "color");
        used.append(Preferences::instance().value(key, -1).toInt());
    }
    int best = 0;
    for (int index = 1; index < ConsoleSession::kColorCount; ++index) {
        if (used.count(index) < used.count(best))
            best = index;
    }
    session.setColorIndex(best);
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

/// An offline session of this owner, or else one that has never been open.
Result<ConsoleSession *> Clusters::idleSession(const QString &owner)
{
    ConsoleSession *own = nullptr;
    ConsoleSession *unused = nullptr;
    size_t busy = 0;
    for (const auto &session : m_sessions) {
        if (session->client() || !session->notice().isEmpty())
            ++busy;
        else if (!m_owners.contains(session.get()))
            unused = !unused || session.get() == m_current ? session.get() : unused;
        else if (m_owners.value(session.get()) == owner)
            own = session.get();
    }
    if (busy >= kMaxSessions)
        return fail(
            code::limit,
            tr("%1 clusters are open, which is the limit. Close one first.").arg(kMaxSessions));
    if (own)
        return own;
    return unused ? unused : &createSession();
}

void Clusters::open(const QString &profile)
{
    if (ConsoleSession *const session = find(profile))
        return setCurrent(session);
    const auto idle = idleSession(sessionOwner(profile, false));
    if (!idle)
        return Q_EMIT m_current->failed(
            tr("Cannot connect to %1").arg(profile), idle.error().text());
    setCurrent(*idle);
    m_current->connectTo(profile);
}

void Clusters::openPaired(const QString &profile)
{
    for (const auto &session : m_sessions) {
        if (m_owners.value(session.get()) != sessionOwner(profile, false))
            continue;
        session->disconnectFrom();
        m_owners.insert(session.get(), QStringLiteral("retired"));
    }
    open(profile);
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
    // Switch first, so that the next cluster's shell reports what the disconnection interrupts.
    if (session == m_current)
        cycle(m_open.contains(m_previous) ? 0 : 1);
    session->disconnectFrom();
}

int Clusters::pendingChanges(ConsoleSession *session) const
{
    const auto *const client = session ? qobject_cast<GuardedClient *>(session->client()) : nullptr;
    return client ? client->pendingChanges() : 0;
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

QString Clusters::defaultKubeconfig() const
{
    const QString first = qEnvironmentVariable("KUBECONFIG").section(QDir::listSeparator(), 0, 0);
    return first.isEmpty() ? QStringLiteral("~/.kube/config") : first;
}

QVariantMap Clusters::readKubeconfig(const QString &pathOrUrl) const
{
    QString path = pathOrUrl.startsWith("file:") ? QUrl(pathOrUrl).toLocalFile() : pathOrUrl;
    if (path.startsWith("~/"))
        path.replace(0, 1, QDir::homePath());
    const auto config = kubeclient::Kubeconfig::read(path);
    const auto file = config.value_or(kubeclient::Kubeconfig());
    QVariantList contexts;
    for (const auto &context : file.contexts)
        contexts.append(QVariantMap{
            {"id", context.name},
            {"name", context.name},
            {"server", context.server()},
            {"ns", context.ns},
            {"namespaces", context.invited("namespaces").join(", ")},
            {"plugin", context.pluginCommand()},
            {"insecure", context.cluster.value("insecure-skip-tls-verify").toBool() ||
                             context.server().startsWith("http:")}});
    return {
        {"path", config ? QFileInfo(path).absoluteFilePath() : path},
        {"error", config ? QString() : config.error().text()},
        {"current", file.currentContext},
        {"contexts", contexts}};
}

QString Clusters::openKubeconfig(
    const QString &path, const QString &context, const QString &confirmedPlugin, const QString &ns)
{
    using kubeclient::Plugin;
    const auto config = kubeclient::Kubeconfig::read(path);
    const auto *const found = config ? config->find(context) : nullptr;
    if (!found || found->name.isEmpty())
        return config ? tr("Unknown context \"%1\"").arg(context) : config.error().text();
    const QStringList typed = QString(ns).remove(u' ').split(u',', Qt::SkipEmptyParts);
    kubeclient::OpenContext opened{
        QFileInfo(path).absoluteFilePath(), found->name, found->server(), typed.value(0, found->ns),
        typed.isEmpty() ? found->invited("namespaces") : typed};
    if (typed.size() == 1 && !found->isInvitation())
        opened.namespaces.clear(); // only the first to show
    opened.namespaces.sort();
    for (const QString &each : opened.namespaces + QStringList(opened.ns)) {
        if (!each.isEmpty() && !kube::isDnsLabel(each))
            return tr("Invalid namespace \"%1\"").arg(each);
    }
    const QString owner =
        (QStringList{opened.path, opened.name, opened.server, opened.ns} + opened.namespaces)
            .join(u'\n');
    const auto own = std::ranges::find(m_open, m_owners.key(owner));
    const auto tab = own == m_open.end() ? idleSession(owner) : *own;
    if (!tab)
        return tab.error().text();
    const auto transport = kubeclient::contextTransport(
        *found, confirmedPlugin == found->pluginCommand() ? Plugin::Confirmed : Plugin::Refuse,
        [session = QPointer(*tab)](const QString &text) {
            if (session && session->client())
                session->setNotice(text);
        });
    if (!transport)
        return transport.error().text();
    m_owners.insert(*tab, owner);
    if ((*tab)->link() != ConsoleSession::Live)
        (*tab)->openContext(
            opened.name,
            kubeclient::contextClient(opened, *transport, linkOf(*found, !typed.isEmpty())));
    if (m_current->client() && m_current->isReadOnly() && !m_current->isRecorded())
        (*tab)->setReadOnly(true);
    setCurrent(*tab);
    return {};
}

Result<void> Clusters::replay(const QString &name, capture::Capture capture)
{
    QD_TRY_ASSIGN(idle, idleSession(sessionOwner(name, true)));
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
