// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/driver/docker_restart.h"

#include "agent/systemd/client.h"

namespace qd::network {
namespace {

Task<bool> restartDockerOf(QString socket)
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
    // In start-pre, dockerd has yet to read its options.
    static const QStringList running{"start", "start-post", "running", "reload"};
    if (!state || !running.contains(state->toString()))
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
    const bool isSystemBus = engineSocket.isEmpty();
    auto restarted = co_await restartDockerOf(std::move(engineSocket));
    if (isSystemBus || !restarted || *restarted)
        co_return restarted;
    co_return co_await restartDockerOf(QStringLiteral("/run/systemd/private"));
}

} // namespace qd::network
