// SPDX-License-Identifier: GPL-3.0-or-later
// The timeline, and the commands that go to one of its points. Each only chooses the point.
#include "console/client/api/snapshot.h"
#include "console/client/app_methods/target.h"
#include "console/client/app_methods/timeline.h"
#include "console/client/app_orders/client_target.h"
#include "console/client/app_sources/password_check.h"
#include "shared/protocol/api/methods/events.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/planning/passwords.h"

namespace qd::applications {

using kube::boolAt;
using kube::stringAt;

namespace {

bool hasRecord(const Target &target)
{
    return matchesWhole(target.group.source, "form|compose|manifests");
}

Task<TimelineFacts> readFacts(Target *target)
{
    TimelineFacts facts{.key = target->key(), .claims = boundClaimsOf(*target)};
    for (const QJsonObject &workload : target->services().value_or(Objects()))
        facts.services += serviceNameOf(workload);
    facts.unsaved = unsavedDataWarnings(*target);
    facts.revisions = target->orWarn(co_await readRevisions(target));
    if (hasRecord(*target) && !target->readsStale)
        facts.past = target->orWarn(co_await readPast(target));
    target->warnings += facts.past.warnings;
    auto events = fromFuture(session::snapshot(target->session, api::kEvents.name));
    facts.events = target->orWarn(session::decodeSnapshot<ClusterEvent>(co_await events)).items;
    facts.backups = target->orWarn(co_await readBackups(target));
    const api::AppVolumes own{target->ns, facts.claims};
    facts.copies = target->orWarn(co_await target->call(api::kAppDisplaced, own)).items;
    const auto volumes = target->orWarn(co_await target->call(api::kVolumeList));
    for (const LocalVolume &each : volumes.items) {
        if (each.state == LocalVolume::State::Unavailable && each.claim.startsWith(own.ns + u'/') &&
            own.claims.contains(each.claim.section(u'/', 1)))
            facts.downNodes += each.nodeName;
    }
    facts.downNodes.removeDuplicates();
    co_return facts;
}

Task<deploy::Deployment> goTo(Target *target, deploy::Point point)
{
    deploy::Command command =
        commandFor(*target, deploy::action::kGoTo, target->services().value_or(Objects()));
    command.point = std::move(point);
    const auto ended = co_await carryOut(target, command);
    if (ended || ended.error().code != deploy::kOtherPassword || !command.point.data.kind.isEmpty())
        co_return ended;

    // The database may have that version's password, and only a client can try it.
    command.point.hasCheckedLogins = true;
    deploy::ClientTarget cluster(target->client, target->ns);
    const deploy::Application application{target->ns, target->name};
    QD_CO_TRY_ASSIGN(order, co_await deploy::planCommand(&cluster, application, command));
    const auto accepted =
        co_await definition::checkPasswords(target->client, order->plan, order->previous.objects);
    if (!accepted)
        co_return fail(
            accepted.error().code,
            accepted.error().text() +
                ". Or go back together with the data, with qdctl app revert --what both");
    co_return co_await carryOut(target, command);
}

/// Helm's revisions have their Secrets, but only Helm can bring those back.
void warnOfOtherSecrets(
    Target *target, const QList<deploy::Revision> &history, const QString &writerId)
{
    const Objects earlier = deploy::historyFrom(history, writerId).value(0).application.objects;
    for (const deploy::Change &change :
         deploy::compare(earlier, history.value(0).application.objects)) {
        if (target->group.source == u"helm" && change.action == deploy::Change::Update &&
            stringAt(change.object, "kind") == u"Secret")
            target->warnings += deploy::nameOf(change.object) +
                                " stays, but differs from when the data was written";
    }
}

/// For Helm and kubectl, which keep their own histories.
Response rollBackElsewhere(Target *target, deploy::Revision revision, deploy::Revision newest)
{
    const deploy::Application &app = revision.application;
    if (app.source == u"helm") {
        definition::Proposal proposal = definition::proposeChartRollback(revision, newest);
        proposal.helm.insert(1, "--no-hooks");
        if (!stringAt(app.input, "hooks").isEmpty())
            target->warnings += QStringLiteral("The chart's hooks were not run");
        const deploy::Options options;
        QD_CO_TRY_ASSIGN(deployment, co_await carryOut(target, proposal, options));
        co_return replyOf(*target, *deployment);
    }
    QJsonObject live = target->objectsOf(u"Deployment").value(0);
    kube::setAt(live, "spec.template", podTemplateOf(app.objects.first()));
    auto replacing = target->client.replace(live);
    QD_CO_TRY(co_await replacing);
    QD_CO_TRY(co_await awaitHealthy(target, Objects(1, live)));
    co_return messageOf(QObject::tr("Rolled back %1").arg(deploy::nameOf(live)));
}

/// The revision to which an automatic rollback has returned without its data, if that rollback has
/// failed or there is nothing earlier to go back to. Otherwise -1.
Task<int> revisionAwaitingData(const Target *target, QList<deploy::Revision> all, int current)
{
    const int returned = undoneTo(all.value(0));
    if (returned == 0 || all.value(1).backup.isEmpty())
        co_return -1;
    QD_CO_TRY_ASSIGN(runs, co_await deploy::deployments(target->client, target->ns, target->name));
    const bool hasFailed = runs->value(0).phase == deploy::phase::kFailed;
    co_return hasFailed || all.last().number >= current ? returned : -1;
}

/// The application is stopped from before its data changes until the matching revision is applied,
/// so an interruption never runs a version on another's data.
Response revertElsewhere(
    Target *target, deploy::Revision revision, deploy::Revision newest, deploy::DataPoint data)
{
    QD_CO_TRY(co_await stop(target, RunRequest()));
    const deploy::Point point{.data = data};
    QD_CO_TRY(co_await goTo(target, point));
    // Otherwise `group` still has the earlier replicas, with which the rollback starts it.
    if (target->group.source.isEmpty())
        QD_CO_TRY(co_await findApplication(target));
    const auto reply = co_await rollBackElsewhere(target, revision, newest);
    if (!reply)
        co_return fail(reply.error().during(
            QStringLiteral("It has the data of revision %1, but not that version")
                .arg(revision.number)));
    QD_CO_TRY(co_await findApplication(target));
    QD_CO_TRY(co_await start(target, RunRequest()));
    co_return reply;
}

} // namespace

Response rollBack(Target *target, RollbackRequest request)
{
    QD_CO_TRY_ASSIGN(all, co_await readRevisions(target));
    int current = all->value(0).number;
    for (const deploy::Revision &each : *all) { // skips the revisions that have failed
        if (each.number == current && undoneTo(each) > 0)
            current = undoneTo(each);
    }
    int named = request.revision.value_or(-1);
    if (named < 0 && request.restore) {
        QD_CO_TRY_ASSIGN(returned, co_await revisionAwaitingData(target, *all, current));
        named = *returned;
    }
    const auto chosen = std::ranges::find_if(*all, [&](const deploy::Revision &each) {
        return named >= 0 ? each.number == named
                          : each.number < current &&
                                stringAt(each.record, "metadata.labels.status") != u"failed";
    });
    QD_CO_TRY(require(
        chosen != all->end(),
        target->key() + (named < 0 ? " has no earlier revision" : " has no such revision")));

    deploy::Point point{chosen->id(), true};
    const deploy::Revision successor = all->value(chosen - all->begin() - 1);
    if (const QString id = dataBeforeUpgrade(successor); request.restore && !id.isEmpty()) {
        const RevertRequest back{request.name, id, "both", false, request.timeout};
        co_return co_await revert(target, back);
    }
    if (request.restore) {
        point.data = {deploy::data::kBackup, successor.backup};
        QD_CO_TRY(require(
            !point.data.id.isEmpty(), "No backup was taken when that revision was replaced"));
    }
    if (!hasRecord(*target))
        co_return co_await rollBackElsewhere(target, *chosen, all->first());
    QD_CO_TRY_ASSIGN(deployment, co_await goTo(target, point));
    co_return replyOf(*target, *deployment);
}

Response restore(Target *target, RestoreRequest request)
{
    QD_CO_TRY_ASSIGN(found, co_await readBackups(target));
    const QString id = request.id;
    const auto backup = std::ranges::find_if(*found, [&id](const Backup &each) {
        return id.isEmpty() ? isDefaultForRestore(each) : each.id == id;
    });
    if (id.isEmpty() && backup != found->begin()) {
        const QString skipped = "The newest backup, " + found->first().id + ", is " +
                                found->first().state + ", and is restored only if you name it";
        QD_CO_TRY(require(backup != found->end(), skipped));
        target->warnings += skipped;
    }
    if (backup == found->end())
        co_return fail(code::notFound, (target->key() + " has no backup " + id).trimmed());
    for (const QString &claim : boundClaimsOf(*target)) {
        if (backup->volumes.contains(claim))
            continue;
        target->warnings += "The backup " + backup->id + " lacks the volume " + claim;
        QD_CO_TRY(require(
            !id.isEmpty(), target->warnings.last() + ". To restore the others, name the backup"));
    }
    target->warnings += unsavedDataWarnings(*target);

    QD_CO_TRY_ASSIGN(history, co_await readRevisions(target));
    QD_CO_TRY_ASSIGN(past, co_await readPast(target));
    const deploy::Revision writer =
        deploy::revisionAt(*history + past->revisions, backup->created.toMSecsSinceEpoch());
    warnOfOtherSecrets(target, *history, writer.id());
    const deploy::Point point{
        hasRecord(*target) ? writer.id() : QString(),
        false,
        {deploy::data::kBackup, backup->id, backup->volumes}};
    QD_CO_TRY_ASSIGN(ended, co_await goTo(target, point));
    target->warnings += ended->notes;
    co_return QJsonObject{
        {"message", QObject::tr("Restored %1 from the backup %2").arg(target->key(), backup->id)},
        {"undo", ended->undo}};
}

Response timeline(Target *target, NamedRequest)
{
    QD_CO_TRY_ASSIGN(facts, co_await readFacts(target));
    QJsonArray items;
    for (const TimelinePoint &point : buildTimeline(*facts)) {
        QJsonObject item = api::toMap(point).toJsonObject();
        item["time"] = point.timeMs > 0 ? kube::formatTime(point.timeMs) : QString();
        items += item;
    }
    co_return QJsonObject{{"items", items}};
}

Response revert(Target *target, RevertRequest request)
{
    QD_CO_TRY_ASSIGN(facts, co_await readFacts(target));
    const QList<TimelinePoint> points = buildTimeline(*facts);
    const auto point = std::ranges::find(points, request.point, &TimelinePoint::id);
    if (point == points.end())
        co_return fail(
            code::notFound,
            (QStringList("The timeline has no point \"" + request.point + u'"') + target->warnings)
                .join(". "));
    const QString what = request.what;
    QStringList offered;
    std::ranges::transform(point->ways, std::back_inserter(offered), &WayBack::what);
    QD_CO_TRY(require(
        offered.contains(what), "This point has no \"" + what + "\" to go back to. Available: " +
                                    (offered.isEmpty() ? "nothing" : offered.join(", "))));
    const WayBack way = point->ways[offered.indexOf(what)];
    if (request.plan)
        co_return api::toMap(way).toJsonObject();
    const TimelinePoint source = *std::ranges::find(points, way.point, &TimelinePoint::id);
    if (source.kind == u"displaced" && target->session.welcome().value("role") != "admin")
        co_return fail(code::denied, "Only an admin can restore displaced data");

    deploy::Point chosen{hasRecord(*target) ? source.revisionId : QString(), what != u"data"};
    if (what != u"version")
        chosen.data = {source.kind, source.id, source.volumes};
    if (what == u"both" && source.kind == u"backup" && hasRecord(*target))
        chosen.data.claims.clear(); // those that the revision uses
    if (what == u"data")
        warnOfOtherSecrets(target, facts->revisions, source.revisionId);
    if (hasRecord(*target) || what == u"data") {
        QD_CO_TRY_ASSIGN(ended, co_await goTo(target, chosen));
        if (chosen.takesVersion)
            co_return replyOf(*target, *ended);
        target->warnings += ended->notes;
        const QString message =
            source.kind == u"backup"
                ? QObject::tr("Restored %1 from the backup %2").arg(target->key(), source.id)
                : QObject::tr("Restored %1").arg(target->key());
        co_return QJsonObject{{"message", message}, {"undo", ended->undo}};
    }
    const deploy::Revision revision =
        *std::ranges::find(facts->revisions, source.revisionId, &deploy::Revision::id);
    if (what == u"version")
        co_return co_await rollBackElsewhere(target, revision, facts->revisions.first());
    auto reply = co_await revertElsewhere(target, revision, facts->revisions.first(), chosen.data);
    if (!reply)
        reply.error().message.prepend(target->key() + " may be stopped until you start it. ");
    co_return reply;
}

} // namespace qd::applications
