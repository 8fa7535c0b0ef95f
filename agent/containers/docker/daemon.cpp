// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/daemon.h"

#include "agent/host/systemd/systemd1_wire.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"

#include <QFileInfo>
#include <QStandardPaths>

namespace qd::docker {
namespace {

const QString kDockerService = QStringLiteral("docker.service");

/// A daemon that runs while its unit is in this state was started by hand.
bool isUnitStopped(const QString &state)
{
    return state == u"dead" || state == u"failed";
}

} // namespace

bool Daemon::isInstalled()
{
    const QStringList directories{
        QStringLiteral("/usr/bin"), QStringLiteral("/usr/sbin"), QStringLiteral("/usr/local/bin")};
    return !QStandardPaths::findExecutable(QStringLiteral("dockerd"), directories).isEmpty();
}

Daemon::Daemon(Paths paths)
    : m_paths(std::move(paths))
{
}

void Daemon::watch()
{
    if (m_watcher)
        return;
    m_watcher =
        std::make_unique<QFileSystemWatcher>(QStringList{QFileInfo(m_paths.pidFile).path()});
    connect(m_watcher.get(), &QFileSystemWatcher::directoryChanged, this, &Daemon::checkPidFile);
    connect(m_watcher.get(), &QFileSystemWatcher::fileChanged, this, &Daemon::checkPidFile);
    checkPidFile();
}

void Daemon::checkPidFile()
{
    // The file is empty at first, and a daemon overwrites the one that a killed daemon has left.
    if (!m_watcher->files().isEmpty())
        m_watcher->removePath(m_paths.pidFile);
    if (QFile::exists(m_paths.pidFile))
        m_watcher->addPath(m_paths.pidFile);
    if (hasProcess())
        Q_EMIT processFound();
}

bool Daemon::hasProcess() const
{
    const int pid = readOrEmpty(m_paths.pidFile, 64).trimmed().toInt();
    const auto stat = procStat(pid);
    return stat && stat->name == "dockerd" && stat->state != 'Z';
}

systemd::Client &Daemon::manager()
{
    if (!m_manager) {
        m_manager = std::make_unique<systemd::Client>(
            systemd::Client::Setup{.socket = m_paths.manager, .retryMs = 2000},
            systemd::Client::Subscription::JobResults);
        m_manager->keepOpen();
    } else if (!m_manager->isOpen()) {
        m_manager->open();
    }
    return *m_manager;
}

Task<QString> Daemon::unitState()
{
    if (!QFileInfo::exists(m_paths.manager))
        co_return QStringLiteral("dead");
    auto reading = fromCallback<QVariant>([this](const auto &done) {
        manager().objectProperty(
            fleet::unitObjectPath(kDockerService), QStringLiteral("org.freedesktop.systemd1.Unit"),
            QStringLiteral("SubState"), done);
    });
    const auto state = co_await reading;
    if (!state)
        co_return fail(
            state.error().during(QStringLiteral("Cannot read the state of docker.service")));
    co_return state->toString();
}

Task<Connection> Daemon::open()
{
    QD_CO_TRY_ASSIGN(state, co_await unitState());
    const bool isServing = *state == u"running" || *state == u"start-post" ||
                           state->startsWith(u"reload") || isUnitStopped(*state);
    if (!isServing || !hasProcess())
        co_return fail(code::unreachable, QStringLiteral("Docker is not running on this node"));
    co_return Connection::open(m_paths.socket);
}

Task<QJsonValue> Daemon::call(Request request, std::chrono::milliseconds timeout)
{
    auto connection = co_await open();
    QD_CO_TRY(connection);
    connection->setTimeout(timeout);
    auto calling = connection->call(std::move(request));
    co_return co_await calling;
}

Task<> Daemon::start()
{
    if (!hasProcess() && !isInstalled())
        co_return fail(
            code::unsupported, QStringLiteral("Docker is not installed on this node. Install "
                                              "docker.io, or use the native runtime."));
    watch();
    QD_CO_TRY_ASSIGN(state, co_await unitState());
    if (hasProcess() && (*state == u"running" || isUnitStopped(*state)))
        co_return {};
    auto job = fromCallback<QString>([this](const auto &done) {
        manager().runJob(
            QStringLiteral("StartUnit"), {kDockerService, QStringLiteral("replace")},
            [done](const Result<quint32> &queued) {
                if (!queued)
                    done(fail(queued.error()));
            },
            [done](quint32, const Result<QString> &result) { done(result); });
    });
    const auto result = co_await job;
    if (!result)
        co_return fail(result.error().during(QStringLiteral("Cannot start docker.service")));
    if (*result != u"done")
        co_return fail(
            code::io, QStringLiteral("Cannot start docker.service: its job ended with the result "
                                     "\"%1\". See the unit's journal on this node.")
                          .arg(*result));
    co_return {};
}

} // namespace qd::docker
