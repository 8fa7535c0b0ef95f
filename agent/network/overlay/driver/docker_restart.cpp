// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/docker_restart.h"

#include "agent/host/systemd/client.h"
#include "shared/os/files.h"

#include <QDateTime>
#include <QFileInfo>

namespace qd::network {
namespace {

/// Restarts docker.service if its SubState is one of `states`.
Task<bool> restartDockerOf(QString socket, QStringList states)
{
    const systemd::Client::Setup setup{std::move(socket)};
    // The task resumes inside the client's callbacks, so the client is deleted later.
    const QScopedPointer<systemd::Client, QScopedPointerDeleteLater> client(
        new systemd::Client(setup, systemd::Client::Subscription::JobResults));
    if (!client->open())
        co_return false;
    auto read = fromCallback<QVariant>([&client](const auto &done) {
        client->objectProperty(
            QStringLiteral("/org/freedesktop/systemd1/unit/docker_2eservice"),
            QStringLiteral("org.freedesktop.systemd1.Unit"), QStringLiteral("SubState"), done);
    });
    const auto state = co_await read;
    if (!state && state.error().code == code::unreachable)
        co_return fail(state.error());
    if (!state || !states.contains(state->toString()))
        co_return false;
    auto restart = fromCallback<QVariantList>([&client](const auto &done) {
        client->manager(
            QStringLiteral("TryRestartUnit"),
            {QStringLiteral("docker.service"), QStringLiteral("replace")}, done);
    });
    const auto queued = co_await restart;
    co_return queued.map([](const QVariantList &) { return true; });
}

/// Whether the machine's Docker is on the overlay already, or has started after flanneld.service
/// and so expects to be. quarterdeck-docker-hook writes the options at each start.
bool isMachineDockerManaged(const QString &runDirectory)
{
    const QFileInfo options(runDirectory + "/machine-docker.env");
    const QFileInfo request(runDirectory + "/overlay.started");
    return readOrEmpty(options.filePath()).contains("DOCKER_OPT_BIP=") ||
           (options.exists() && request.exists() &&
            options.lastModified() > request.lastModified());
}

} // namespace

Task<bool> restartRunningDocker(QString engineSocket, QString runDirectory)
{
    // In start-pre, dockerd has yet to read its options.
    const QStringList running{"start", "start-post", "running", "reload"};
    const bool isManaged = isMachineDockerManaged(runDirectory);
    if (!isManaged && !engineSocket.endsWith(u"/unitd.sock")) // systemd is the unit engine
        co_return false;
    auto restarted = co_await restartDockerOf(engineSocket, running);
    if (!isManaged || engineSocket.isEmpty() || !restarted || *restarted)
        co_return restarted;
    restarted = co_await restartDockerOf(QStringLiteral("/run/systemd/private"), running);
    if (!restarted || !*restarted)
        co_return restarted;
    // The unit engine's docker.service stands for the machine's. Its restart restarts the units
    // that require it, whose containers have just been stopped.
    const QStringList exited{"exited"};
    const auto dependents = co_await restartDockerOf(std::move(engineSocket), exited);
    co_return dependents.map([](bool) { return true; });
}

} // namespace qd::network
