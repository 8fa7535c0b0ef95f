// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/driver/docker_restart.h"

#include "agent/systemd/client.h"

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

} // namespace

Task<bool> restartRunningDocker(QString engineSocket)
{
    // In start-pre, dockerd has yet to read its options.
    const QStringList running{"start", "start-post", "running", "reload"};
    auto restarted = co_await restartDockerOf(engineSocket, running);
    if (engineSocket.isEmpty() || !restarted || *restarted)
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
