// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/volumes.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/live_rows.h"
#include "console/cli/core/named_node.h"
#include "console/cli/core/workload_output.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"

#include <QMetaEnum>

namespace qd::cli {
namespace {

using VolumeState = LocalVolume::State;

QString volumeStateText(const LocalVolume &volume)
{
    const QString state = QMetaEnum::fromType<VolumeState>().valueToKey(int(volume.state));
    return state.toLower();
}

bool isVolumeStuck(const LocalVolume &volume)
{
    return volume.state == VolumeState::Blocked || volume.state == VolumeState::Unavailable;
}

QString replicaText(const LocalVolume &volume)
{
    const QString progress =
        volume.syncPercent < 0 ? QString() : QStringLiteral(" %1%").arg(volume.syncPercent);
    return QString(volume.replicaNode + u' ' + volume.replication + progress).trimmed();
}

void printVolumes(Output &out, const QList<LocalVolume> &volumes)
{
    Table table(
        {"VOLUME", "CLAIM", "CAPACITY", "NODE", "STATE", "TARGET", "MESSAGE", "USED", "REPLICA"});
    for (const LocalVolume &volume : volumes) {
        const Tone tone = volume.state == VolumeState::Ready ? Tone::Good : Tone::Warning;
        table.add(
            {volume.name, volume.claim, volume.capacity, volume.nodeName,
             Cell(volumeStateText(volume), isVolumeStuck(volume) ? Tone::Bad : tone), volume.target,
             volume.message, volume.usedBytes < 0 ? QString() : formatSize(volume.usedBytes),
             replicaText(volume)});
    }
    table.print(out);
    for (const LocalVolume &volume : volumes) {
        for (const QString &location : volume.fenced)
            out.line("Fenced copy: " + visible(location));
    }
}

void listVolumes(Invocation &run)
{
    run.then(run.call(api::kVolumeList), [&run](const api::Items<LocalVolume> &volumes) {
        if (run.json())
            run.out().json(QJsonObject{{"items", jsonArrayOf(volumes.items)}});
        else
            printVolumes(run.out(), volumes.items);
        run.finish();
    });
}

/// Ends the command, or gives a line of progress.
QString judgeVolumeMove(Invocation &run, const LocalVolume &start, const QList<LocalVolume> &all)
{
    const auto now = std::ranges::find(all, start.name, &LocalVolume::name);
    if (now == all.end())
        run.fail({code::notFound, "The volume was deleted"});
    else if (
        now->nodeName != start.nodeName &&
        (start.target.isEmpty() || now->nodeName == start.target))
        run.succeed(codec::toJson(*now), now->name + " is on " + now->nodeName);
    else if (now->state == VolumeState::Ready)
        run.fail({code::conflict, "The move was cancelled; the volume is on " + now->nodeName});
    else if (isVolumeStuck(*now))
        run.fail(
            {code::conflict, "Cannot move the volume: " + now->message +
                                 " (it is retried until you run qdctl volume cancel " + now->name +
                                 u')'});
    else
        return volumeStateText(*now) + (now->message.isEmpty() ? "" : ": ") + now->message;
    return {};
}

void followVolumes(Invocation &run, const std::function<QString(const QList<LocalVolume> &)> &judge)
{
    auto *const rows = run.keep(std::make_unique<LiveRows<LocalVolume>>(
        session::subscribe(run.client(), api::kVolumes), &LocalVolume::name));
    QObject::connect(rows->live(), &session::Subscription::failed, &run, &Invocation::fail);
    rows->follow(&run, [&run, rows, judge, shown = std::make_shared<QString>()] {
        const QString line = run.isOver() ? QString() : judge(rows->values());
        if (!line.isEmpty() && !run.json() && std::exchange(*shown, line) != line)
            run.out().note(visible(line));
    });
}

void moveVolume(Invocation &run)
{
    const api::VolumeMove request{run.values().text("VOLUME"), run.values().text("to")};
    run.then(run.call(api::kVolumeMove, request), [&run, request](LocalVolume start) {
        if (run.values().has("no-wait"))
            return run.succeed(codec::toJson(start), "Requested the move of " + start.name);
        start.target = request.node;
        followVolumes(run, std::bind_front(judgeVolumeMove, std::ref(run), start));
    });
}

QString judgeConversion(Invocation &run, const QString &name, const QList<LocalVolume> &all)
{
    const bool undoes = run.values().has("undo");
    const auto now = std::ranges::find(all, name, &LocalVolume::name);
    if (now == all.end())
        run.fail({code::notFound, "The volume was deleted"});
    else if (undoes ? now->replication.isEmpty() : now->replication == u"current")
        run.succeed(
            codec::toJson(*now),
            name + " is on " + now->nodeName + (undoes ? " alone" : " and " + now->replicaNode));
    else if (isVolumeStuck(*now) && !(undoes && now->replication == u"pending"))
        run.fail(
            {code::conflict, "Cannot convert the volume: " + now->message +
                                 " (it is retried until you ask for the opposite)"});
    else
        return volumeStateText(*now) + (now->message.isEmpty() ? "" : ": ") + now->message;
    return {};
}

void replicateVolume(Invocation &run)
{
    const api::VolumeReplicate request{
        run.values().text("VOLUME"), run.values().text("size"), run.values().has("undo")};
    run.then(run.call(api::kVolumeReplicate, request), [&run](const api::Name &volume) {
        if (run.values().has("no-wait"))
            return run.succeed(
                {{"name", volume.name}}, "Requested the conversion of " + volume.name);
        followVolumes(run, std::bind_front(judgeConversion, std::ref(run), volume.name));
    });
}

void acceptVolumeLoss(Invocation &run)
{
    const QString name = run.values().text("VOLUME");
    const auto accept = [&run, name] {
        run.then(run.call(api::kVolumeAcceptLoss, {name}), [&run, name] {
            run.succeed({{"name", name}}, name + " continues with the remaining copy");
        });
    };
    withConsent(
        run, api::kVolumeAcceptLoss.name, api::toMap(api::Name{name}), "Continue without them?",
        accept);
}

void listNodeRisks(Invocation &run)
{
    withNode(run, run.values().text("NODE"), [&run](const Node &node, const QList<Node> &) {
        run.then(
            run.call(api::kNodeRisks, {node.id}), [&run](const api::Items<api::NodeRisk> &risks) {
                if (run.json() || risks.items.isEmpty())
                    return run.succeed(
                        api::toMap(risks).toJsonObject(), "No pod stops, and no volume is lost");
                Table table({"EFFECT", "SUBJECT", "DETAILS"});
                for (const api::NodeRisk &risk : risks.items) {
                    const Tone tone = risk.effect == u"moves" ? Tone::Good : Tone::Warning;
                    table.add(
                        {Cell(risk.effect, risk.effect == u"lost" ? Tone::Bad : tone), risk.subject,
                         risk.message});
                }
                table.print(run.out());
                run.finish();
            });
    });
}

void cancelVolumeMove(Invocation &run)
{
    const QString name = run.values().text("VOLUME");
    run.then(run.call(api::kVolumeCancel, {name}), [&run, name] {
        run.succeed({{"name", name}}, "Cancelled the move of " + name);
    });
}

void pruneVolume(Invocation &run)
{
    const QString name = run.values().text("VOLUME");
    if (!confirmAtPrompt(
            run,
            "A fenced copy may have data that no backup has.\nDelete those of " + name + u'?')) {
        run.out().error("Cancelled");
        return run.finish(exit_status::failed);
    }
    const session::CallOptions patient{3'600'000, {}};
    run.then(run.call(api::kVolumePrune, {name}, patient), [&run](const api::Items<QString> &gone) {
        run.succeed(
            {{"items", QJsonArray::fromStringList(gone.items)}},
            gone.items.isEmpty() ? QStringLiteral("The volume has no fenced copy")
                                 : "Deleted " + visible(gone.items.join(u", ")));
    });
}

} // namespace

QD_COMMAND(660)
QList<Applet> volumeApplets()
{
    const Argument volume{"VOLUME", "the volume's name, or its claim as NAMESPACE/NAME"};
    return {
        {.words = {"volume", "list"},
         .summary = "List the local volumes, their usage, moves and fenced copies.",
         .examples = {"qdctl volume list"},
         .run = listVolumes},
        {.words = {"volume", "move"},
         .summary = "Move a volume and its pods to another node.",
         .details = "The pods run during the first copy and are stopped for the last. Their other\n"
                    "volumes move too. The move continues if this command is interrupted.",
         .arguments = {volume},
         .options =
             {singleOption("to", "NODE", "the target (default: chosen by the scheduler)"),
              {"no-wait", {}, "submit the request without waiting for it to complete"}},
         .examples = {"qdctl volume move default/data-notes-0 --to node-2"},
         .exits = {"1 the move was refused or cancelled, or is blocked and will be retried"},
         .run = moveVolume},
        {.words = {"volume", "replicate"},
         .summary = "Keep a volume on two nodes, so that it survives the loss of one.",
         .details =
             "The pods run during the first copy and are stopped for the last. The nodes need\n"
             "drbd-utils. The conversion continues if this command is interrupted.",
         .arguments = {volume},
         .options =
             {singleOption("size", "SIZE", "its size, such as 10Gi; it is enforced"),
              {"undo", {}, "go back to a directory on one node"},
              {"no-wait", {}, "submit the request without waiting for it to complete"}},
         .examples = {"qdctl volume replicate default/data-notes-0 --size 10Gi"},
         .exits = {"1 the conversion was refused, or is blocked and will be retried"},
         .run = replicateVolume},
        {.words = {"volume", "accept-loss"},
         .summary = "Continue a replicated volume with its outdated copy.",
         .details = "If the current copy returns, it is kept as a fenced copy.",
         .arguments = {volume},
         .options = {consentOption()},
         .examples = {"qdctl volume accept-loss default/data-notes-0"},
         .run = acceptVolumeLoss},
        {.words = {"node", "risks"},
         .summary = "Show which pods stop and which volumes are lost if a node fails now.",
         .arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}},
         .examples = {"qdctl node risks node-2"},
         .run = listNodeRisks},
        {.words = {"volume", "cancel"},
         .summary = "Cancel the requested move of a volume.",
         .arguments = {volume},
         .examples = {"qdctl volume cancel default/data-notes-0"},
         .run = cancelVolumeMove},
        {.words = {"volume", "prune"},
         .summary = "Move the fenced copies of a volume to the trash.",
         .arguments = {volume},
         .options = {{"yes", {}, "do not ask for confirmation", QLatin1Char('y')}},
         .examples = {"qdctl volume prune default/data-notes-0"},
         .run = pruneVolume}};
}

} // namespace qd::cli
