// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/steps.h"

#include "shared/formats/kube/compose_restarts.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/deployment/routes.h"
#include "shared/protocol/deployment/target.h"

#include <QDateTime>
#include <QSet>
#include <QTimeZone>

namespace qd::deploy {
namespace {

using kube::stringAt;

constexpr qint64 kRetryMs = 120'000;
constexpr qint64 kDataRetryMs = 3'600'000; ///< another backup may hold the lock
constexpr qint64 kMinRollbackMs = 120'000;
constexpr qsizetype kMaxCauseLength = 2'000;
constexpr qsizetype kRestoreIdLength = 12; ///< as the IDs in the trash

/// A rollback neither deletes nor reverts these.
bool holdsData(const QJsonObject &object)
{
    const QString kind = stringAt(object, "kind");
    return kind.startsWith(u"PersistentVolume") || kind == u"Namespace" ||
           kind == u"CustomResourceDefinition";
}

void setImageHold(QJsonObject &workload, const QJsonValue &stamp)
{
    kube::setEntry(workload, templateAnnotationsPath(workload), kube::kImageHoldAnnotation, stamp);
}

/// A plan cannot decide this, because only the pull shows whether a tag has moved. Dependencies
/// come first, and the stamp is the same in each attempt.
void restartDependants(QList<Change> &changes, qint64 startedMs)
{
    QStringList restarted;
    for (Change &change : changes) {
        if (change.action < Change::Delete && !restartsPods(change) &&
            kube::composepod::restartsWith(change.before, restarted)) {
            kube::setEntry(
                change.object, "spec.template.metadata.annotations",
                "kubectl.kubernetes.io/restartedAt",
                QDateTime::fromMSecsSinceEpoch(startedMs, QTimeZone::utc())
                    .toString(Qt::ISODateWithMs));
            change.after = change.object;
            change.action = Change::Update;
        }
        if (change.action != Change::Create && restartsPods(change))
            restarted += stringAt(change.object, "metadata.name");
    }
}

void addWrites(QList<Step> &steps, const Change &change)
{
    if (change.disowns)
        steps.append({Step::Disown, change});
    if (!isWrite(change))
        return;
    if (change.action != Change::Delete &&
        (stringAt(change.object, "apiVersion").contains(u'.') ||
         !kube::annotationOf(change.object, "quarterdeck/depends-on").isEmpty()))
        steps.append({Step::Await, change});
    if (change.action == Change::Delete || change.action == Change::Replace)
        steps.append({Step::Erase, change});
    if (change.action != Change::Delete)
        steps.append({Step::Apply, change});
}

/// The workloads with the action `leaving` whose data one with another action writes, as after a
/// service was renamed. They must be gone before that one starts, or the data has two writers.
QList<Change>
predecessorsIn(const Order &order, const QList<Change> &changes, Change::Action leaving)
{
    const bool isRollback = leaving == Change::Create;
    QList<Change> found;
    for (const Change &change : changes) {
        const auto succeeds = [&](const Change &other) {
            return other.action != leaving && isWrite(other) &&
                   sharesWrittenData(change.object, isRollback ? other.before : other.object);
        };
        if (order.version > 1 && change.action == leaving && !podOf(change.object).isEmpty() &&
            std::ranges::any_of(changes, succeeds))
            found += change;
    }
    return found;
}

/// Nothing waits for that pod to be gone, because it cannot write the service's data.
Step discardOfUpgradePod(const Execution &run)
{
    return {
        Step::Discard,
        {Change::Replace, referenceTo("Pod", run.deployment.ns, run.upgrade.podName)}};
}

/// The position of the step after the switch to other data.
qsizetype afterSwitchIn(const QList<Step> &steps)
{
    return std::ranges::find(steps, Step::Restore, &Step::kind) - steps.begin() + 1;
}

/// What follows a load, whether it has switched the data or not: the services start again.
QList<Step> stepsAfterLoad(const Order &order, const Execution &run)
{
    return QList<Step>{discardOfUpgradePod(run)} + order.script.mid(afterSwitchIn(order.script));
}

QList<Step> forwardSteps(const Order &order, const Execution &run)
{
    if (order.options.loadsDump)
        return order.script.mid(0, afterSwitchIn(order.script)) + stepsAfterLoad(order, run);
    if (order.mode == Order::Script)
        return order.script;
    if (order.mode == Order::WaitOnly)
        return {Step{Step::Verify}};
    if (order.mode == Order::Helm)
        return {Step{Step::Pull}, Step{Step::Helm}, Step{Step::Verify}};
    const QList<Change> changes = changesOf(order, run);
    const bool writes = std::ranges::any_of(changes, isWrite);
    QList<Step> steps{Step{Step::Pull}};
    if (order.options.backsUp && (writes || order.options.onlyPrepares))
        steps.append(Step{Step::BackUp});
    if (order.options.onlyPrepares)
        return steps;
    const bool hasObjects = !order.plan.application.objects.isEmpty();
    if (hasObjects && (writes || run.deployment.isInCluster || !order.data.kind.isEmpty()))
        steps.append(Step{Step::Check});
    auto change = changes.begin();
    for (; change != changes.end() && stringAt(change->object, "kind") == u"Namespace"; ++change)
        addWrites(steps, *change);
    // The revision precedes its objects, so that the next plan knows those of an interrupted run.
    const bool records =
        hasObjects && (order.previous.objects != order.plan.application.objects ||
                       run.images != run.oldImages || (order.options.backsUp && writes));
    if (records)
        steps.append(Step{Step::Record});
    else if (
        order.version > 1 && hasObjects && order.previous.input != order.plan.application.input)
        steps += amendmentOf(order.previous, order.plan.application.input, order.plan.baseRevision);
    if (!order.options.restoreFrom.isEmpty())
        steps << Step{Step::Stop} << Step{Step::Restore};
    else if (order.options.upgradesDatabase)
        steps << Step{Step::Stop} << Step{Step::Convert} << Step{Step::Restore};

    const QList<Change> predecessors = predecessorsIn(order, changes, Change::Delete);
    for (const Change &each : predecessors)
        addWrites(steps, each);
    if (!predecessors.isEmpty())
        steps.append({Step::Drain, {}, predecessors});
    for (; change != changes.end(); ++change) {
        if (std::ranges::count(predecessors, change->object, &Change::object) == 0)
            addWrites(steps, *change);
    }
    if (order.options.upgradesDatabase)
        steps += discardOfUpgradePod(run);

    // Failures that are rolled back must not displace the revisions that worked.
    steps.append(Step{Step::Verify});
    if (records && !order.expired.isEmpty())
        steps.insert(steps.size() - int(!order.options.rollsBack), {Step::Prune});
    return steps;
}

QList<Step> rollbackSteps(const Order &order, const Execution &run)
{
    if (order.mode == Order::Helm)
        return {Step{Step::Helm}, Step{Step::Verify}};
    if (order.options.loadsDump)
        return stepsAfterLoad(order, run);
    QList<Step> steps;
    QList<Step> reverts;
    QStringList reverted;
    bool hasStopped = false;
    bool hasStarted = false;
    QList<Change> begun;
    for (const Step &step : forwardSteps(order, run).mid(0, run.failedAt + 1)) {
        const Step::Kind kind = step.kind;
        const Change &change = step.change;
        hasStopped = hasStopped || kind == Step::Stop;
        if ((kind != Step::Apply && kind != Step::Erase) || holdsData(change.object))
            continue;
        begun += change;
        hasStarted = hasStarted || (kind == Step::Apply && restartsPods(change));
        if (kind == Step::Apply && change.action != Change::Update) {
            steps.prepend({Step::Discard, change});
        } else { // the old pods may need what was deleted
            reverts.insert(
                change.action == Change::Delete ? 0 : reverts.size(), {Step::Revert, change});
            reverted += identityOf(change.before);
        }
    }
    if (const auto successors = predecessorsIn(order, begun, Change::Create); !successors.isEmpty())
        steps.append({Step::Drain, {}, successors});
    // The new revision must not start on the restored data, nor the old one on the changed data.
    const bool restores = order.options.restoresData && !run.deployment.backup.isEmpty() &&
                          (hasStarted || hasStopped);
    if (restores)
        steps << Step{Step::Stop} << Step{Step::Restore};
    for (const Change &change : changesOf(order, run)) {
        if ((restores || hasStopped) && isScalable(change.before) &&
            !reverted.contains(identityOf(change.before)))
            reverts.append({Step::Revert, change});
    }
    if (order.options.upgradesDatabase)
        steps += discardOfUpgradePod(run);
    steps += reverts;
    if (order.plan.baseRevision > 0 && run.deployment.revision != order.plan.baseRevision)
        steps.append(Step{Step::RecordRollback});
    return steps << Step{Step::Verify};
}

/// What the plan relies on, without what controllers change.
QJsonObject reviewedPart(QJsonObject stored, const QJsonObject &manifest)
{
    QJsonObject metadata{{"uid", stringAt(stored, "metadata.uid")}};
    for (const char *path : {"metadata.labels", "metadata.annotations"}) {
        for (const QString &key : kube::objectAt(manifest, path).keys())
            metadata.insert(path + key, kube::objectAt(stored, path).value(key));
    }
    stored.insert(u"metadata", metadata);
    stored.remove(u"status");
    for (const char *path :
         {"spec.replicas", "spec.volumeName", "spec.nodeName", "spec.claimRef"}) {
        if (kube::valueAt(manifest, path).isUndefined())
            kube::removeAt(stored, path);
    }
    return stored;
}

/// Returns the final phase; empty if it continues.
QString handleFailure(const Order &order, Execution &run, const Error &error)
{
    const QList<Step> steps = stepsOf(order, run);
    const Step::Kind kind = steps.at(run.next).kind;
    Deployment &record = run.deployment;
    const QString text = error.text().left(kMaxCauseLength);
    if (run.isRollingBack()) { // it undoes as much as it can, but starts no second writer
        if (!std::exchange(run.isIncomplete, true))
            record.cause += ". The rollback failed too: " + text;
        run.next += kind == Step::Stop ? 2 : 1;
        return error.code == kInterrupted || kind == Step::Drain ? QString(phase::kFailed)
                                                                 : QString();
    }
    if (order.mode == Order::Script) {
        record.cause = text;
        record.code = error.code;
        if (order.options.loadsDump && run.next < afterSwitchIn(steps)) {
            run.failedAt = std::exchange(run.next, 0);
            return kind == Step::Pull ? QString(phase::kRefused) : QString();
        }
        run.isIncomplete = true;
        if (!steps.at(run.next++).isOptional)
            return kind == Step::Check ? phase::kRefused : phase::kFailed;
        return {};
    }
    if (kind == Step::Prune) {
        record.notes += "Cannot delete old revisions: " + text;
        ++run.next;
        return {};
    }
    record.cause = text;
    record.code = error.code;
    if (kind <= Step::Record)
        return phase::kRefused;
    const bool hasChanged = std::ranges::any_of(steps, [](const Step &step) {
        return step.kind == Step::Helm || step.kind == Step::Apply || step.kind == Step::Erase;
    });
    const bool existed = order.plan.baseRevision > 0 ||
                         std::ranges::any_of(order.plan.changes, [](const Change &change) {
                             return !podOf(change.before).isEmpty();
                         });
    const bool hasOnlyStopped =
        kind == Step::Stop || kind == Step::Convert || kind == Step::Restore;
    // Not even an abort may put the earlier version and secrets on the data that was switched to.
    const bool hasSwitched =
        order.options.switchesData() && !order.options.restoresData &&
        std::ranges::count(steps.first(run.next), Step::Restore, &Step::kind) > 0;
    if ((!order.options.rollsBack && run.abortedBy.isEmpty() && !hasOnlyStopped) || hasSwitched ||
        error.code == kInterrupted || error.code == kUnprotected)
        return phase::kFailed;
    if (!hasChanged || !existed) {
        record.notes += "There is nothing to roll back to";
        return phase::kFailed;
    }
    run.failedAt = std::exchange(run.next, 0);
    return {};
}

/// What to do after a failure that may have damaged the data. Empty if there is nothing to suggest.
QString wayBack(const Order &order, const Execution &run)
{
    const Deployment &record = run.deployment;
    const QString app = record.ns + u'/' + record.name;
    const int base = order.plan.baseRevision;
    if (order.options.upgradesDatabase)
        return run.isRollingBack() ? QString() : ". " + wayBackFromUpgrade(record);
    if (record.backup.isEmpty())
        return run.isIncomplete ? ". If it has damaged the data, see qdctl app backups " + app
                                : QString();
    // Only a revision of our own, recorded for this update, names the backup.
    const bool isRecorded = order.mode == Order::Whole && base > 0 && record.revision > base;
    return ". To return to the data from before this update, run qdctl app " +
           (isRecorded ? "rollback " + app + u' ' + QString::number(base) + " --restore"
                       : "restore " + app + u' ' + record.backup);
}

QString phaseOf(const Order &order, Step::Kind kind)
{
    if (order.options.upgradesDatabase &&
        (kind == Step::Stop || kind == Step::Convert || kind == Step::Restore))
        return phase::kUpgrading;
    if (kind == Step::Convert)
        return phase::kLoading;
    static const QMap<Step::Kind, QString> phases{
        {Step::Pull, phase::kPulling},     {Step::BackUp, phase::kBackingUp},
        {Step::Stop, phase::kRestoring},   {Step::Restore, phase::kRestoring},
        {Step::Verify, phase::kVerifying}, {Step::Prune, phase::kVerifying},
        {Step::Settle, phase::kVerifying}};
    return phases.value(kind, phase::kApplying);
}

} // namespace

Execution Execution::begin(const Order &order, const QString &id, qint64 nowMs)
{
    Execution run;
    const Application &app = order.plan.application;
    run.deployment = {
        .id = id,
        .ns = app.ns,
        .name = app.name,
        .phase = phase::kPulling,
        .options = order.options,
        .revision = order.plan.baseRevision,
        .startedMs = nowMs,
        .action = order.action};
    if (order.mode == Order::Script)
        run.deployment.phase = phase::kApplying;
    QSet<QString> planned;
    for (const Change &change : order.plan.changes)
        planned += identityOf(change.object, app.ns);
    run.deployment.isPartial = order.options.onlyPrepares ||
                               std::ranges::any_of(app.objects, [&](const QJsonObject &object) {
                                   return !planned.contains(identityOf(object, app.ns));
                               });
    run.deadlineMs = nowMs + order.options.timeoutSeconds * 1000LL;
    return run;
}

QString restoreIdOf(const QString &deploymentId, bool isRollingBack)
{
    return isRollingBack ? deploymentId.right(kRestoreIdLength)
                         : deploymentId.left(kRestoreIdLength);
}

QString wayBackFromUpgrade(const Deployment &record)
{
    return "The old data is kept for 7 days. To go back to the moment of the upgrade, run "
           "qdctl app revert " +
           record.ns + u'/' + record.name + u' ' + restoreIdOf(record.id) + " --what both";
}

QString wayBackFromLoad(const Deployment &record)
{
    return "The old data is kept for 7 days. To go back, run qdctl app revert " + record.ns + u'/' +
           record.name + u' ' + restoreIdOf(record.id) + " --what data";
}

Step amendmentOf(Application recorded, const QJsonObject &input, int revision)
{
    recorded.input = input;
    return {Step::Patch, {Change::Update, encodeRevision(recorded, revision)}};
}

bool isWrite(const Change &change)
{
    return change.action != Change::Unchanged && change.action != Change::Keep;
}

bool isScalable(const QJsonObject &object)
{
    return !podOf(object).isEmpty() && kube::valueAt(object, "spec.replicas").isDouble();
}

bool restartsPods(const Change &change)
{
    return isWrite(change) && change.action != Change::Delete && !podOf(change.object).isEmpty() &&
           (change.action != Change::Update || podOf(change.before) != podOf(change.after));
}

bool isStale(const Change &change, const QJsonObject &stored)
{
    if (change.action == Change::Keep)
        return false;
    if (stored.isEmpty()) // a finished Job may expire
        return change.action == Change::Update ||
               (change.action == Change::Unchanged && stringAt(change.object, "kind") != u"Job");
    if (change.action == Change::Create)
        return stringAt(stored, "kind") != u"Namespace";
    QJsonObject manifest = change.action == Change::Delete ? QJsonObject() : change.object;
    if (holdsData(stored))
        manifest.remove(u"metadata");
    return ownerOf(stored) != ownerOf(change.before) ||
           reviewedPart(stored, manifest) != reviewedPart(change.before, manifest);
}

QList<Change> changesOf(const Order &order, const Execution &run)
{
    QList<Change> changes = order.plan.changes;
    for (Change &change : changes) {
        if (change.action == Change::Delete || change.action == Change::Keep)
            continue;
        if (change.action == Change::Unchanged && isScalable(change.before) &&
            order.options.switchesData())
            change.action = Change::Update;
        if (!run.pinned.contains(identityOf(change.object)))
            continue;
        pinImages(change.object, run.images);
        const QString stamp = kube::restartStampOf(podOf(change.before));
        const QString own = kube::restartStampOf(podOf(change.object));
        if (order.plan.application.images.isEmpty() || order.options.renews(nameOf(change.object)))
            setImageHold(change.object, QJsonValue::Undefined);
        else
            setImageHold(change.object, own == u"never" ? stamp : own);
        change.after = change.object;
        if (change.action != Change::Create)
            change.action =
                stringAt(change.object, "kind") == u"Job" ? Change::Replace : Change::Update;
        const auto hasMoved = [&](const QJsonObject &container) {
            const QString key = imageKey(change.object, stringAt(container, "image"));
            return run.images.contains(key) && run.images[key] != run.oldImages.value(key);
        };
        if (std::ranges::any_of(containersOf(podOf(change.before)), hasMoved)) {
            pinImages(change.before, run.oldImages);
            setImageHold(change.before, stamp);
        }
    }
    if (order.mode == Order::Whole && order.plan.application.source == u"compose")
        restartDependants(changes, run.deployment.startedMs);
    return changes;
}

QList<Step> stepsOf(const Order &order, const Execution &run)
{
    return run.isRollingBack() ? rollbackSteps(order, run) : forwardSteps(order, run);
}

QList<Change> prerequisitesOf(const QJsonObject &object, const QList<Change> &changes)
{
    const QStringList needs = kube::annotationOf(object, "quarterdeck/depends-on").split(u',');
    QList<Change> awaited = changes;
    awaited.removeIf([&](const Change &other) {
        return !needs.contains(nameOf(other.object) + "=ready") &&
               stringAt(other.object, "spec.names.kind") != stringAt(object, "kind");
    });
    return awaited;
}

bool isTransient(const Error &error)
{
    if (error.cause && error.cause->code == error.code && error.detail.isEmpty())
        return isTransient(*error.cause);
    const int status = kube::httpCodeOf(error);
    return !error.code.startsWith(u"deploy.") && !error.detail.contains("final") &&
           (status >= 500 || status == 429 || kube::hasReason(error, "Conflict"));
}

void conclude(const Order &order, Execution &run, const Result<bool> &outcome, qint64 nowMs)
{
    Q_ASSERT(run.deployment.isRunning());
    const Step::Kind kind = stepsOf(order, run).value(run.next, {Step::Verify}).kind;
    const bool isSlow = kind == Step::BackUp || kind == Step::Restore;
    const bool wasRollingBack = run.isRollingBack();
    if (outcome && !*outcome) {
        run.wait.erringSinceMs = 0;
        return;
    }
    if (!outcome && isTransient(outcome.error())) {
        if (run.wait.erringSinceMs == 0 ||
            std::abs(nowMs - run.wait.erringSinceMs) > 2 * kDataRetryMs)
            run.wait.erringSinceMs = nowMs; // also after a step of the clock
        if (nowMs - run.wait.erringSinceMs < (isSlow ? kDataRetryMs : kRetryMs))
            return;
    }
    run.wait = {};
    run.next += int(outcome.has_value());
    QString end = outcome ? QString() : handleFailure(order, run, outcome.error());
    if (isSlow || kind == Step::Pull || kind == Step::Stop || kind >= Step::Drain ||
        run.isRollingBack() != wasRollingBack)
        run.deadlineMs = nowMs + std::max(
                                     order.options.timeoutSeconds * 1000LL,
                                     run.isRollingBack() ? kMinRollbackMs : 0);
    const QList<Step> steps = stepsOf(order, run);
    Q_ASSERT(!wasRollingBack || run.isRollingBack());
    // After one wait of a script has failed, the others would only delay its changes.
    while (run.isIncomplete && run.next < steps.size() && steps[run.next].isOptional)
        ++run.next;
    if (end.isEmpty() && run.next < steps.size()) {
        run.deployment.phase = run.isRollingBack() ? QString(phase::kRollingBack)
                                                   : phaseOf(order, steps[run.next].kind);
        return;
    }
    if (end.isEmpty())
        end = run.isIncomplete      ? phase::kFailed
              : run.isRollingBack() ? phase::kRolledBack
                                    : phase::kSucceeded;
    if (run.isRollingBack() && !order.rollbackWarning.isEmpty())
        run.deployment.cause += ". " + order.rollbackWarning.left(kMaxCauseLength);
    if (end == phase::kFailed && run.deployment.code != kInterrupted &&
        run.deployment.code != kUnprotected && order.action.isEmpty())
        run.deployment.cause += wayBack(order, run);
    run.deployment.phase = end;
    run.deployment.finishedMs = nowMs;
    if (run.deployment.hasSucceeded() && order.options.onlyPrepares)
        run.pulled.insert(run.images);
    else if (run.deployment.hasSucceeded() && run.images != run.oldImages)
        run.pulled.removeIf([&run](const auto &each) {
            return run.images.value(each.key()) != run.oldImages.value(each.key());
        });
    run = Execution{.deployment = run.deployment, .pulled = run.pulled};
}

} // namespace qd::deploy
