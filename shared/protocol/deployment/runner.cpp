// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/runner.h"

#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/deployment/plain_values.h"
#include "shared/protocol/deployment/routes.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

/// Between two attempts at a step. The maximum applies after an error, and to what is not watched.
constexpr qint64 kMinPauseMs = 20;
constexpr qint64 kMaxPauseMs = 400;
/// A container without a probe is ready for a moment even if it exits at once, or soon.
constexpr qint64 kBriefSettleMs = 1'200;
constexpr qint64 kSettleMs = 10'000;
constexpr qsizetype kMaxTextLength = 400;
constexpr qsizetype kMinSecretLength = 6;
const QString kNoVolumes = QStringLiteral("It has no volumes to back up or restore");

QString uidOf(const QJsonObject &object)
{
    return stringAt(object, "metadata.uid");
}

/// Kubernetes' API has no reason of its own for this, so a client has only the message.
bool isStoreFull(const Error &error)
{
    const QString text = error.text();
    return kube::httpCodeOf(error) == 500 &&
           (text.contains(u"disk full: ") || text.contains(u"store full: ") ||
            text.contains(u"database space exceeded"));
}

QString withoutSecrets(QString text, const Plan &plan)
{
    for (const Change &change : plan.changes) {
        if (stringAt(change.object, "kind") != u"Secret")
            continue;
        QStringList values = kube::stringMapAt(change.object, "stringData").values();
        const kube::StringMap plain = plainValuesOf(change.object, plan.application);
        const kube::StringMap data = kube::stringMapAt(change.object, "data");
        for (const auto &[name, encoded] : data.asKeyValueRange()) {
            if (!plain.contains(name))
                values += QString::fromUtf8(QByteArray::fromBase64(encoded.toLatin1()));
        }
        for (const QString &value : std::as_const(values)) {
            if (value.trimmed().size() >= kMinSecretLength)
                text.replace(value.trimmed(), "***");
        }
    }
    return text;
}

/// A deleted object, without what the server assigns.
QJsonObject creatable(QJsonObject object)
{
    for (const char *path : {"status", "metadata.uid", "metadata.resourceVersion"})
        kube::removeAt(object, path);
    if (stringAt(object, "kind") == u"Job" && !kube::boolAt(object, "spec.manualSelector")) {
        kube::removeAt(object, "spec.selector");
        for (const char *key : {"controller-uid", "batch.kubernetes.io/controller-uid"})
            kube::setEntry(object, "spec.template.metadata.labels", key, QJsonValue::Undefined);
    }
    return object;
}

/// One attempt at one step. Its functions produce false if the step has to wait.
struct Attempt {
    Target &target;
    const Order &order;
    Execution &run;
    Deployment &record = run.deployment;
    const QList<Change> changes = changesOf(order, run);
    const qint64 beganMs = target.nowMs();
    qint64 settlesAtMs = LLONG_MAX; ///< when the step succeeds, if nothing changes

    /// However often objects change, the attempts at a large plan take only a part of the time.
    Task<> awaitNext(bool hasFailed) const
    {
        const qint64 nowMs = target.nowMs();
        const qint64 limitMs = std::clamp<qint64>(settlesAtMs - nowMs, 1, kMaxPauseMs);
        const qint64 restMs =
            hasFailed ? limitMs : std::min(kMinPauseMs + 4 * (nowMs - beganMs), limitMs);
        co_await sleepFor(std::chrono::milliseconds(restMs));
        co_return co_await target.awaitChange(std::chrono::milliseconds(limitMs - restMs));
    }

    void report(const QJsonObject &object, const Status &status)
    {
        const ObjectProgress entry{nameOf(object), status.state, status.text.left(kMaxTextLength)};
        const auto found = std::ranges::find(record.objects, entry.object, &ObjectProgress::object);
        (found == record.objects.end() ? record.objects.emplace_back() : *found) = entry;
    }

    Result<bool> waitFor(const QString &what) const
    {
        if (target.nowMs() < run.deadlineMs)
            return false;
        return fail(withoutRetry({code::deadline, "Timed out: " + what}));
    }

    Task<QJsonObject> findRevision(int number) const
    {
        return target.find(encodeRevision({record.ns, record.name}, number));
    }

    /// It must not undo a removal, or the work of a client that has deployed by itself.
    Task<> checkRevision() const
    {
        QD_CO_TRY_ASSIGN(own, co_await findRevision(record.revision));
        QD_CO_TRY_ASSIGN(next, co_await findRevision(record.revision + 1));
        if (own->isEmpty() && record.revision > 0)
            co_return fail(kInterrupted, record.name + " has been removed");
        if (!next->isEmpty() && kube::annotationOf(*next, kDeploymentAnnotation) != record.id)
            co_return fail(kInterrupted, record.name + " was deployed after this plan; plan again");
        co_return {};
    }

    DataPoint dataToRestore() const
    {
        if (!order.data.kind.isEmpty())
            return order.data;
        return {
            data::kBackup, run.isRollingBack() ? record.backup : order.options.restoreFrom,
            run.claims};
    }

    Task<bool> check() const
    {
        if (!order.options.restoreFrom.isEmpty())
            QD_CO_TRY(co_await target.checkData(dataToRestore()));
        for (const Change &change : order.plan.changes) {
            QD_CO_TRY_ASSIGN(stored, co_await target.find(change.object));
            if (isStale(change, *stored))
                co_return fail(
                    code::conflict,
                    nameOf(change.object) + " was changed after this plan; plan again");
        }
        co_return true;
    }

    Task<bool> pull()
    {
        QD_CO_TRY(co_await findClaims(&target, order, &run));
        QD_CO_TRY(co_await pullImages(&target, order, &run));
        if (order.mode == Order::Whole && (!order.options.onlyPrepares || order.options.keepsMajor))
            QD_CO_TRY(co_await checkDatabases(&target, order, &run));
        co_return true;
    }

    Task<bool> backUp()
    {
        record.backup = order.options.takenBackup;
        if (record.backup.isEmpty() && !run.claims.isEmpty()) {
            QD_CO_TRY_ASSIGN(copy, co_await target.backUp(run.claims));
            record.backup = copy->backup;
            record.notes += copy->warnings;
        }
        record.notes += record.backup.isEmpty() ? kNoVolumes : "Took the backup " + record.backup;
        co_return true;
    }

    /// Replaced data may stay fenced for longer than any event, so its revision has to name it.
    Task<> markWriter(QString restoreId, qint64 timeMs) const
    {
        const int number = run.isRollingBack() ? record.revision : order.plan.baseRevision;
        QD_CO_TRY_ASSIGN(writer, co_await findRevision(number));
        const QString key = kReplacedPrefix + restoreId;
        if (writer->isEmpty() || !kube::annotationOf(*writer, key).isEmpty())
            co_return {};
        QJsonObject patch = referenceTo(*writer);
        kube::setEntry(patch, "metadata.annotations", key, QString::number(timeMs));
        if (order.options.loadsDump)
            kube::setEntry(patch, "metadata.annotations", kLoadedPrefix + restoreId, "true");
        QD_CO_TRY(co_await target.write(Target::Merge, patch));
        co_return {};
    }

    Task<bool> switchToUpgraded()
    {
        const QString id = restoreIdOf(record.id);
        QD_CO_TRY(co_await markWriter(id, beganMs));
        QD_CO_TRY(co_await target.switchToUpgraded(run.upgrade, id, record.id));
        if (order.options.loadsDump)
            record.undo = wayBackFromLoad(record);
        else
            record.notes << "Upgraded " + run.upgrade.subject << wayBackFromUpgrade(record);
        co_return true;
    }

    Task<bool> restore()
    {
        const DataPoint source = dataToRestore();
        if (source.claims.isEmpty() && source.kind != data::kRemoval) {
            record.notes += kNoVolumes;
            co_return true;
        }
        const QString id = restoreIdOf(record.id, run.isRollingBack());
        if (source.kind != data::kBackup || record.isInCluster)
            QD_CO_TRY(co_await markWriter(id, beganMs));
        const auto copy = co_await target.restore(source, id);
        // It would still switch the data after this deployment has given up and rolled back.
        if (!copy && copy.error().detail.contains("running"))
            co_return false;
        QD_CO_TRY(copy);
        record.notes += copy->warnings;
        record.undo = copy->undo;
        if (!copy->restoreId.isEmpty() && copy->restoreId != id) // an attempt was abandoned
            QD_CO_TRY(co_await markWriter(copy->restoreId, beganMs));
        if (order.data.kind.isEmpty())
            record.notes +=
                "Restored the backup " + source.id + "; the displaced data goes to the trash";
        co_return true;
    }

    Task<bool> recordRevision()
    {
        const int base = order.plan.baseRevision;
        Application app = run.isRollingBack() ? order.previous : order.plan.application;
        if (order.mode == Order::Whole) {
            app.images = record.isPartial ? order.previous.images : kube::StringMap();
            app.images.insert(run.isRollingBack() ? run.oldImages : run.images);
        }
        if (order.options.upgradesDatabase)
            app.note = kUpgradeNote;
        if (run.isRollingBack()) {
            app.note = kRollbackNote + QString::number(base);
        } else if (base > 0 && order.previous.images.isEmpty() && !run.oldImages.isEmpty()) {
            Application previous = order.previous; // it predates pins
            previous.images = run.oldImages;
            QD_CO_TRY(co_await target.write(Target::Merge, encodeRevision(previous, base)));
        }
        const int number = record.revision + 1;
        QJsonObject secret = encodeRevision(app, number);
        kube::setEntry(secret, "metadata.annotations", kDeploymentAnnotation, record.id);
        kube::setEntry(
            secret, "metadata.annotations", kRecordedAnnotation, QString::number(target.nowMs()));
        if (!run.isRollingBack() && !record.backup.isEmpty())
            kube::setEntry(secret, "metadata.annotations", kBackupAnnotation, record.backup);
        const auto created = co_await target.write(Target::Create, secret);
        if (!created && !kube::hasReason(created.error(), "AlreadyExists"))
            co_return fail(created.error().during("Cannot record the revision"));
        if (!created)
            QD_CO_TRY(co_await checkRevision());
        if (!run.isRollingBack())
            record.revision = number;
        co_return true;
    }

    Task<QJsonObject> scale(const QJsonObject &workload, qint64 replicas) const
    {
        QJsonObject patch = referenceTo(workload);
        kube::setAt(patch, "spec.replicas", replicas);
        return target.write(Target::Merge, patch);
    }

    Task<bool> stop()
    {
        for (const Change &change : changes) {
            if (!isScalable(change.before) || change.action == Change::Keep)
                continue;
            QD_CO_TRY_ASSIGN(stored, co_await target.find(change.before));
            if (kube::integerAt(*stored, "spec.replicas") > 0)
                QD_CO_TRY(co_await scale(*stored, 0));
        }
        auto listing = target.list(referenceTo("Pod", record.ns), {});
        QD_CO_TRY_ASSIGN(pods, co_await listing);
        for (const QJsonObject &pod : *pods) {
            for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes")) {
                const QString claim = stringAt(volume, "persistentVolumeClaim.claimName");
                if (run.claims.contains(claim) && !kube::isPodTerminal(pod))
                    co_return waitFor(
                        "cannot restore " + claim + " while " + nameOf(pod) + " runs");
            }
        }
        co_return true;
    }

    /// A workload's status does not count the pods that are terminating.
    Task<bool> drain(QList<Change> workloads)
    {
        for (const Change &change : std::as_const(workloads)) {
            QD_CO_TRY_ASSIGN(stored, co_await target.find(change.object));
            QD_CO_TRY_ASSIGN(
                pods, co_await target.podsOf(stored->isEmpty() ? change.object : *stored));
            const auto left = std::ranges::find_if_not(*pods, kube::isPodTerminal);
            if (left != pods->end())
                co_return waitFor(nameOf(*left) + " is still stopping");
        }
        co_return true;
    }

    Task<bool> patch(QJsonObject object, bool isOptional = false) const
    {
        const auto written = co_await target.write(Target::Merge, object);
        // An optional patch may be refused, also by a full store, where a removal must go on.
        // A timeout or a change of leader must not skip it.
        if (!written &&
            (!isOptional || (isTransient(written.error()) && !isStoreFull(written.error()))))
            co_return fail(written.error());
        co_return true;
    }

    Task<bool> erase(QList<QJsonObject> objects) const
    {
        for (const QJsonObject &object : std::as_const(objects))
            QD_CO_TRY(co_await target.erase(object));
        co_return true;
    }

    Task<bool> disown(QJsonObject claim) const
    {
        for (const QString &key : {kOwnerAnnotation, kSourceAnnotation})
            kube::setEntry(claim, "metadata.annotations", key, QJsonValue::Null);
        return patch(claim);
    }

    Task<bool> apply(Change change)
    {
        if (change.action == Change::Replace) {
            QD_CO_TRY_ASSIGN(stored, co_await target.find(change.object));
            if (uidOf(*stored) == uidOf(change.before))
                co_return waitFor("it is still being deleted");
        }
        QD_CO_TRY_ASSIGN(written, co_await target.write(Target::Apply, change.object));
        if (order.options.switchesData() && isScalable(change.before) && !isScalable(change.object))
            QD_CO_TRY(co_await scale(*written, kube::integerAt(change.before, "spec.replicas")));
        report(change.object, statusOf(*written));
        co_return true;
    }

    Task<bool> discard(Change change) const
    {
        QD_CO_TRY_ASSIGN(stored, co_await target.find(change.object));
        if (!stored->isEmpty() && uidOf(*stored) != uidOf(change.before) &&
            ownerOf(*stored) == ownerOf(change.object))
            QD_CO_TRY(co_await target.erase(*stored));
        co_return true;
    }

    Task<bool> revert(Change change) const
    {
        QJsonObject old = change.before;
        const bool wasErased = change.action == Change::Delete || change.action == Change::Replace;
        if (kube::isPodTerminal(old) || kube::isConditionTrue(old, "Complete") ||
            statusOf(old).state == Status::Failed)
            co_return true; // it must not run a second time
        auto stored = co_await target.find(old);
        QD_CO_TRY(stored);
        if (!stringAt(*stored, "metadata.deletionTimestamp").isEmpty())
            co_return waitFor("it is still being deleted");
        if (uidOf(*stored) == uidOf(old)) {
            for (const char *path : {"status", "metadata.resourceVersion", "metadata.finalizers"})
                kube::setAt(old, path, kube::valueAt(*stored, path));
            stored = co_await target.write(Target::Replace, old);
        } else if (!wasErased) {
            co_return fail(code::conflict, "It has been deleted meanwhile");
        } else if (stored->isEmpty()) {
            stored = co_await target.write(Target::Create, creatable(old));
        }
        QD_CO_TRY(stored);
        // That write has taken over the fields, so that no later apply could remove them.
        QJsonObject patch = referenceTo(*stored);
        kube::setAt(patch, "metadata.managedFields", kube::valueAt(old, "metadata.managedFields"));
        QD_CO_TRY(co_await target.write(Target::Merge, patch));
        co_return true;
    }

    Task<bool> helm() const
    {
        const auto ran = co_await target.runHelm(run.isRollingBack());
        if (!ran)
            co_return fail(withoutRetry(ran.error()));
        co_return true;
    }

    Task<Observation> look(Change change) const
    {
        const QString name = nameOf(change.object);
        QD_CO_TRY_ASSIGN(stored, co_await target.find(change.object));
        const bool isGone = stored->isEmpty();
        if (change.action == (run.isRollingBack() ? Change::Create : Change::Delete))
            co_return Observation{
                name, {isGone ? Status::Done : Status::Waiting, isGone ? "Gone" : "Deleting"}};
        const bool mayEnd =
            kube::valueAt(change.object, "spec.ttlSecondsAfterFinished").isDouble() ||
            run.isRollingBack();
        if (isGone)
            co_return Observation{
                name, {mayEnd ? Status::Done : Status::Failed, "It no longer exists"}};
        auto pods = co_await target.podsOf(*stored);
        QD_CO_TRY(pods);
        // A StatefulSet never replaces a pod that is not ready.
        const QString wanted = stringAt(*stored, "status.updateRevision");
        for (const QJsonObject &pod : std::as_const(*pods)) {
            if (run.isRollingBack() && !wanted.isEmpty() && !kube::isPodReady(pod) &&
                !run.oldPods.contains(podIdOf(pod)) &&
                stringAt(pod, "metadata.labels.controller-revision-hash") != wanted &&
                stringAt(pod, "metadata.deletionTimestamp").isEmpty())
                QD_CO_TRY(co_await target.erase(pod));
        }
        const Status whole = statusWithPods(*stored, *pods);
        pods->removeIf([this](const auto &pod) { return run.oldPods.contains(podIdOf(pod)); });
        Observation seen = observe(*stored, *pods);
        if (!restartsPods(change))
            seen.status = whole;
        co_return seen;
    }

    Task<bool> await(QList<Change> awaited, qint64 settleMs)
    {
        QList<Observation> seen;
        for (const Change &change : std::as_const(awaited)) {
            QD_CO_TRY_ASSIGN(each, co_await look(change));
            report(change.object, each->status);
            seen += *each;
        }
        const Result<bool> verdict = judge(run, seen, settleMs, target.nowMs());
        if (run.wait.readySinceMs != 0)
            settlesAtMs = run.wait.readySinceMs + settleMs;
        if (verdict || run.isRollingBack() || seen[0].pod.isEmpty() ||
            order.mode == Order::WaitOnly || order.mode == Order::Script)
            co_return verdict;
        const QJsonObject container = seen[0].container;
        const bool isPrevious =
            seen[0].crashes > 0 && !kube::valueAt(container, "state.terminated").isObject();
        const auto log =
            co_await target.readLog(seen[0].pod, stringAt(container, "name"), isPrevious);
        if (!log && seen[0].crashes > 0)
            record.notes += "Cannot read the log: " + log.error().text();
        const QString text = withoutSecrets(QString::fromUtf8(log.value_or("")), order.plan);
        for (const QString &line : text.split(u'\n', Qt::SkipEmptyParts).mid(0, kLogLines))
            record.log += line.left(kMaxTextLength);
        co_return verdict;
    }

    Task<bool> verify()
    {
        const bool writes = std::ranges::any_of(changes, isWrite);
        const bool isStrict = order.options.rollsBack && !run.isRollingBack();
        const bool knowsBefore = order.plan.application.source != u"helm";
        QList<Change> awaited;
        qint64 settleMs = 0;
        for (const Change &change : changes) {
            if (change.action == Change::Keep ||
                (run.isRollingBack() && change.action == Change::Create))
                continue;
            const Status before = statusOf(change.before);
            const bool hasPods = !podOf(change.object).isEmpty();
            const bool isIdle = before.state == Status::Done && !isWrite(change) &&
                                !(hasPods && (writes || record.isInCluster));
            const bool wasBroken =
                before.state != Status::Done &&
                (run.isRollingBack() || (isStrict && writes && !isWrite(change)));
            if (knowsBefore && (isIdle || wasBroken)) {
                report(change.object, before);
                if (wasBroken)
                    record.notes +=
                        nameOf(change.object) + " was not ready before, and is not awaited";
                continue;
            }
            awaited += change;
            if (hasPods && change.action != Change::Delete &&
                (isWrite(change) || before.state != Status::Done))
                settleMs = std::max(
                    settleMs, isStrict && restartsPods(change) ? kSettleMs : kBriefSettleMs);
        }
        for (const Step &step : stepsOf(order, run)) { // the next plan must not find them
            if (step.kind == Step::Discard && step.change.action == Change::Create)
                awaited += step.change;
        }
        record.notes.removeDuplicates();
        return await(awaited, settleMs);
    }

    Task<bool> verifyWithRoutes()
    {
        const auto isReady = co_await verify();
        if (!isReady || !*isReady || run.isRollingBack())
            co_return isReady;
        settlesAtMs = LLONG_MAX;
        co_return co_await verifyRoutes(&target, changes, &run);
    }

    Task<bool> start(const Step &step)
    {
        switch (step.kind) {
        case Step::Check:
            return check();
        case Step::Pull:
            if (order.options.loadsDump)
                return prepareLoad(&target, order, step.awaited.value(0).object, &run);
            return order.mode == Order::Script ? checkBeforeStart(&target, step.awaited, run)
                                               : pull();
        case Step::BackUp:
            return backUp();
        case Step::Record:
        case Step::RecordRollback:
            return recordRevision();
        case Step::Stop:
            return stop();
        case Step::Restore:
            return order.options.convertsCopy() ? switchToUpgraded() : restore();
        case Step::Convert:
            return convertDatabase(&target, &run);
        case Step::Await: {
            const QList<Change> needed = prerequisitesOf(step.change.object, changes);
            for (const Change &other : needed)
                report(
                    step.change.object, {Status::Waiting, "Waiting for " + nameOf(other.object)});
            return await(needed, 0);
        }
        case Step::Erase:
            return erase({step.change.before});
        case Step::Prune:
            return erase(order.expired);
        case Step::Disown:
            return disown(referenceTo(step.change.before));
        case Step::Apply:
            return apply(step.change);
        case Step::Helm:
            return helm();
        case Step::Discard:
            return discard(step.change);
        case Step::Revert:
            return revert(step.change);
        case Step::Patch:
            return patch(step.change.object, step.isOptional);
        case Step::Drain:
            return drain(step.awaited);
        case Step::Settle:
            return await(
                step.awaited, std::ranges::any_of(step.awaited, restartsPods) ? kBriefSettleMs : 0);
        case Step::Verify:
            break;
        }
        return verifyWithRoutes();
    }

    Task<bool> perform(Step step)
    {
        if (order.mode == Order::Whole && !order.options.onlyPrepares) {
            const auto allowed = co_await checkRevision();
            if (!allowed && QList{401, 403}.contains(kube::httpCodeOf(allowed.error())))
                co_return fail(
                    kInterrupted, "Its author has lost access: " + allowed.error().text());
            QD_CO_TRY(allowed);
        }
        // The outcome of these would be unknown.
        const bool mustFinish =
            step.kind == Step::Record || step.kind == Step::Restore || step.kind == Step::Prune;
        if (!run.abortedBy.isEmpty() && !run.isRollingBack() && !mustFinish)
            co_return fail("deploy.aborted", "Aborted by " + run.abortedBy);
        const auto outcome = co_await start(step);
        if (outcome && !*outcome && step.isOptional && run.yieldsAtMs > 0 &&
            target.nowMs() >= run.yieldsAtMs)
            co_return fail(
                kInterrupted, "It was still waiting for its pods when another command arrived");
        if (outcome || step.change.object.isEmpty())
            co_return outcome;
        report(step.change.object, {Status::Failed, outcome.error().text()});
        co_return fail(outcome.error().during(nameOf(step.change.object)));
    }
};

} // namespace

Task<Execution> advance(Target *target, Order order, Execution run, bool waits)
{
    const QCborMap before = api::toMap(run);
    do {
        const QList<Step> steps = stepsOf(order, run);
        const std::pair place(run.next, run.failedAt);
        Attempt attempt{*target, order, run};
        Result<bool> outcome = true;
        if (run.next < steps.size())
            outcome = co_await attempt.perform(steps[run.next]);
        conclude(order, run, outcome, target->nowMs());
        if (run.deployment.isRunning() && place == std::pair(run.next, run.failedAt))
            QD_CO_TRY(co_await attempt.awaitNext(!outcome));
    } while (waits && api::toMap(run) == before);
    co_return run;
}

} // namespace qd::deploy
