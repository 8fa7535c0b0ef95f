// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/control_fleetd.h"

#include "console/cli/fleetctl/wait.h"
#include "console/client/api/quorum_watch.h"
#include "console/client/session/calls.h"
#include "shared/protocol/api/methods/fleet.h"

#include <QTimer>

namespace qd::fleetctl {

namespace {

constexpr int kPatienceMs = 10'000;

} // namespace

Result<void> ControlFleetd::awaitConnection()
{
    using State = session::Client::State;
    if (m_client->state() == State::Connected)
        return {};
    Outcome<Result<void>> outcome;
    Error trouble{
        code::unreachable, QStringLiteral("timed out waiting for a response"), {}, nullptr};
    QObject waiting; // what it hears ends with it
    QObject::connect(m_client.get(), &session::Client::stateChanged, &waiting, [&](State state) {
        if (state != State::Connected)
            return;
        // A warning about a lost quorum must precede the first reply.
        if (auto *watch = session::QuorumWatch::of(*m_client))
            watch->whenKnown(&waiting, [&] { outcome.settle({}); });
        else
            outcome.settle({});
    });
    QObject::connect(m_client.get(), &session::Client::trouble, &waiting, [&](const Error &error) {
        trouble = error;
    });
    QTimer::singleShot(kPatienceMs, &waiting, [&] { outcome.settle(fail(trouble)); });
    return outcome.wait();
}

Result<Reply>
ControlFleetd::ask(const QByteArray &method, const QString &path, const QByteArray &body)
{
    if (const auto there = awaitConnection(); !there)
        return fail(there.error());
    const QString target = QStringLiteral("/fleet/v1") + path;
    const auto answer = await(
        method == "GET"
            ? session::call(*m_client, api::kFleetRead, {target})
            : session::call(
                  *m_client, api::kFleetWrite, {target, QString::fromLatin1(method), body}));
    if (!answer)
        return fail(answer.error());
    return Reply{answer->status, answer->body};
}

} // namespace qd::fleetctl
