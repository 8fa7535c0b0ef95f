// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/stale_output.h"

#include "console/cli/core/invocation.h"
#include "console/client/api/quorum_watch.h"

#include <QJsonObject>
#include <utility>

namespace qd::cli {
namespace {

using session::QuorumWatch;
using session::Staleness;

/// The exceptions read one node's live state, or report the loss of quorum in their own way.
bool printsReplicatedState(const Applet &applet)
{
    static const QStringList exceptions{"systemctl",      "systemd-run", "journal", "script-host",
                                        "cluster health", "container",   "logs"};
    return !exceptions.contains(applet.words.value(0)) && !exceptions.contains(applet.name());
}

/// A removed voter has no quorum until it exits, so these commands warn only at their start.
bool removesVoters(const Applet &applet)
{
    static const QStringList commands{"node demote", "node remove", "node reset"};
    return commands.contains(applet.name());
}

void decorateOutput(Output &out, const Staleness &staleness)
{
    Output::JsonFilter mark;
    if (staleness.isAny()) {
        mark = [staleness](const QJsonObject &object) {
            return session::markStale(QCborMap::fromJsonObject(object), staleness).toJsonObject();
        };
    }
    out.setStale(staleness.isTotal(), std::move(mark));
}

} // namespace

void warnAboutQuorum(
    const session::Client &client, QObject &context, std::function<void(const QString &)> warn)
{
    const QuorumWatch *watch = QuorumWatch::of(client);
    if (!watch)
        return;
    const auto check = [watch, warn = std::move(warn), warned = std::make_shared<bool>(false)] {
        const Staleness &staleness = watch->staleness();
        if (staleness.cause == Staleness::Cause::NoQuorum && !std::exchange(*warned, true))
            warn(
                QStringLiteral("No quorum: ") + visible(session::noQuorumDetail(staleness)) +
                " On a voter, run `quarterdeckd reconnect HOST...` if the others have moved, or "
                "`quarterdeckd recover` if they are lost for good.");
        else if (!staleness.isTotal() && std::exchange(*warned, false))
            warn(QStringLiteral("Quorum restored."));
    };
    QObject::connect(watch, &QuorumWatch::changed, &context, check);
    check();
}

void runWithStaleness(Invocation &run)
{
    QuorumWatch *watch = run.applet().needsCluster ? QuorumWatch::of(run.client()) : nullptr;
    if (!watch) {
        run.applet().run(run);
        return;
    }
    watch->whenKnown(&run, [&run, watch] {
        if (run.isOver())
            return;
        if (printsReplicatedState(run.applet())) {
            const auto decorate = [&run, watch] { decorateOutput(run.out(), watch->staleness()); };
            QObject::connect(watch, &QuorumWatch::changed, &run, decorate);
            decorate();
            QObject start;
            warnAboutQuorum(
                run.client(), removesVoters(run.applet()) ? start : run,
                [&run](const QString &text) { run.out().error(text); });
        }
        run.applet().run(run);
    });
}

Cell stateCell(const QString &state, Tone tone, const QString &nodeId, const Staleness &staleness)
{
    const auto age = staleness.ageOf(nodeId);
    if (!age || state.isEmpty())
        return {state, tone};
    return {
        QStringLiteral("%1 (%2)").arg(state, session::lastKnownText(*age)),
        tone == Tone::Bad ? Tone::Bad : Tone::Warning};
}

} // namespace qd::cli
