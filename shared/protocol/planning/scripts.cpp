// SPDX-License-Identifier: GPL-3.0-or-later
// The steps of the commands that record no revision.
//
// Services stop in the reverse order of `depends_on`, and start in that order, in waves:
//
//     stop:   patch web --- web has no pods --- patch db --- db has no pods
//     start:  patch db ---- db is ready ------- patch web -- web is ready
//
// A wait that fails is reported, but does not keep the later services from being changed.
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_names.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/planning/command.h"

namespace qd::deploy {

using namespace applications;
using namespace kube;

namespace {

/// Each wave depends only on earlier ones.
QList<Objects> wavesOf(Objects rest)
{
    QList<Objects> waves;
    while (!rest.isEmpty()) {
        const Objects all = std::exchange(rest, {});
        Objects &wave = waves.emplace_back();
        for (const QJsonObject &each : all) {
            const bool waits = std::ranges::any_of(all, [&each](const QJsonObject &other) {
                return annotationOf(each, compose::kDependsOn).contains(nameOf(other) + u'=');
            });
            (waits ? rest : wave) += each;
        }
        if (wave.isEmpty()) // a cycle
            wave.swap(rest);
    }
    return waves;
}

/// Whether a change of its template replaces the pods, without two writers on a volume.
bool canRoll(const QJsonObject &workload, const Objects &claims)
{
    if (stringAt(workload, "kind") != u"Deployment")
        return stringAt(workload, "spec.updateStrategy.type") == u"RollingUpdate";
    return !boolAt(workload, "spec.paused") &&
           (stringAt(workload, "spec.strategy.type") == u"Recreate" ||
            singleWriterOf(workload, claims).isEmpty());
}

bool isComposeService(const QJsonObject &workload)
{
    return !composepod::serviceOf(podTemplateOf(workload)).isEmpty();
}

/// A Compose service that has ended runs again only if the user names it: it may be a setup.
bool runsAgain(const QJsonObject &workload, const Command &command)
{
    return command.rerunsEnded && isComposeService(workload) && hasEnded(workload) &&
           !isStopped(workload);
}

/// What the steps read of a stored object, so that an order stays small and has no Secret's data.
QJsonObject outlineOf(const QJsonObject &stored)
{
    QJsonObject outline = referenceTo(stored);
    for (const char *path : {"spec.selector", "spec.ttlSecondsAfterFinished"})
        setAt(outline, path, valueAt(stored, path));
    if (valueAt(stored, "spec.template").isObject())
        setAt(outline, "spec.template.metadata.labels", objectAt(podOf(stored), "metadata.labels"));
    return outline;
}

Step patchOf(const QJsonObject &workload, QJsonObject patch)
{
    const QJsonObject reference = referenceTo(workload);
    for (const char *path : {"apiVersion", "kind", "metadata.namespace", "metadata.name"})
        setAt(patch, path, valueAt(reference, path));
    return {Step::Patch, {Change::Update, patch}};
}

Step waitFor(Step::Kind kind, Change::Action action, const Objects &objects, bool isOptional = true)
{
    Step step{kind, {}, {}, isOptional};
    for (const QJsonObject &each : objects)
        step.awaited.append({action, outlineOf(each)});
    return step;
}

/// A Job runs only once, so a copy replaces it.
QList<Step> stepsToRunAgain(const QJsonObject &workload, qint64 nowMs)
{
    if (stringAt(workload, "kind") != u"Job")
        return {patchOf(workload, withRestartStamp({}, nowMs))};
    QJsonObject copy;
    for (const char *path :
         {"apiVersion", "kind", "metadata.name", "metadata.namespace", "metadata.labels",
          "metadata.annotations", "spec"})
        setAt(copy, path, valueAt(workload, path));
    removeAt(copy, "spec.selector");
    for (const QString key : {"controller-uid", "job-name"}) {
        for (const QString prefix : {"", "batch.kubernetes.io/"})
            setEntry(copy, "spec.template.metadata.labels", prefix + key, QJsonValue::Undefined);
    }
    const Change change{Change::Replace, copy, outlineOf(workload)};
    return {{Step::Erase, change}, {Step::Apply, change}};
}

} // namespace

QList<Step> stepsToAwait(const QList<QJsonObject> &workloads, const Command &command)
{
    Objects awaited = workloads;
    awaited.removeIf([](const QJsonObject &each) {
        return stringAt(each, "kind") == u"Job" && !isComposeService(each);
    });
    if (!command.waits || awaited.isEmpty())
        return {};
    return {waitFor(Step::Settle, Change::Update, awaited)};
}

Result<QList<Step>> stepsToStop(const QList<QJsonObject> &workloads, const Command &command)
{
    Objects running = workloads;
    running.removeIf([](const QJsonObject &each) { return runningPatch(each, false).isEmpty(); });
    QList<Objects> waves = wavesOf(running);
    std::ranges::reverse(waves);

    QList<Step> steps;
    for (const Objects &wave : std::as_const(waves)) {
        for (const QJsonObject &each : wave) {
            QD_TRY(checkStoppable(each));
            steps += patchOf(each, runningPatch(each, false));
        }
        if (command.waits)
            steps += waitFor(Step::Drain, Change::Update, wave);
    }
    return steps;
}

QList<Step> stepsToStart(const QList<QJsonObject> &workloads, const Command &command, qint64 nowMs)
{
    Objects idle = workloads;
    idle.removeIf([&command](const QJsonObject &each) {
        return !isStopped(each) && !runsAgain(each, command);
    });

    QList<Step> steps;
    for (const Objects &wave : wavesOf(idle)) {
        for (const QJsonObject &each : wave) {
            if (isStopped(each))
                steps += patchOf(each, runningPatch(each, true));
            else
                steps += stepsToRunAgain(each, nowMs);
        }
        steps += stepsToAwait(wave, command);
    }
    return steps;
}

Result<QList<Step>> stepsToRestart(
    const QList<QJsonObject> &workloads, const QList<QJsonObject> &claims, const Command &command,
    qint64 nowMs, QStringList &warnings)
{
    QList<Step> steps;
    Objects ended;
    Objects restarted;
    for (const QJsonObject &each : workloads) {
        const QJsonObject stopping = runningPatch(each, false);
        if (runsAgain(each, command)) {
            ended += each;
            continue;
        }
        if (isStopped(each)) {
            steps += patchOf(each, runningPatch(each, true));
        } else if (stopping.isEmpty() || stringAt(each, "kind") == u"CronJob") {
            warnings += serviceNameOf(each) + " is not running, so it was not restarted";
            continue;
        } else if (canRoll(each, claims)) {
            steps += patchOf(each, withRestartStamp({}, nowMs));
        } else { // its new pods must not start before the old ones have ended
            QD_TRY(checkStoppable(each));
            steps << patchOf(each, stopping)
                  << waitFor(Step::Drain, Change::Update, Objects(1, each), false)
                  << patchOf(each, runningPatch(asStopped(each), true));
        }
        restarted += each;
    }
    QD_TRY(require(!restarted.isEmpty() || !ended.isEmpty(), warnings.join("; ")));
    // Those that have ended come last, because a migration needs its database.
    return steps + stepsToAwait(restarted, command) + stepsToStart(ended, command, nowMs);
}

Result<QList<Step>> stepsToLoad(const QList<QJsonObject> &workloads, Command command)
{
    Q_ASSERT(!workloads.isEmpty());
    command.waits = true; // no writer may be left when the data is copied
    command.rerunsEnded = false;
    Objects stopped; // by this order; the others stay as they are
    for (const QJsonObject &each : workloads) {
        if (!runningPatch(each, false).isEmpty())
            stopped += asStopped(each);
    }
    const auto stopping = stepsToStop(workloads, command);
    if (!stopping)
        return fail(kNoCopy, stopping.error().text());

    const Step prepare{Step::Pull, {}, {Change{Change::Keep, workloads.first()}}};
    return QList<Step>{prepare} + *stopping + QList<Step>{{Step::Convert}, {Step::Restore}} +
           stepsToStart(stopped, command, 0);
}

QList<Step> stepsToDelete(const QList<QJsonObject> &objects, const Command &command)
{
    Objects rest = objects;
    Objects workloads = objects;
    workloads.removeIf([](const QJsonObject &each) { return podTemplateOf(each).isEmpty(); });
    QList<Objects> waves = command.waits ? wavesOf(workloads) : QList<Objects>();

    QList<Step> steps;
    const auto erase = [&steps](const Objects &doomed) {
        for (const QJsonObject &each : doomed)
            steps.append({Step::Erase, {Change::Delete, referenceTo(each), outlineOf(each)}});
    };
    // The last wave goes with the other objects, so that the trash sees one application.
    for (; waves.size() > 1; waves.removeLast()) {
        erase(waves.last());
        steps += waitFor(Step::Settle, Change::Delete, waves.last());
        rest.removeIf([&waves](const QJsonObject &each) { return waves.last().contains(each); });
    }
    erase(rest);
    if (command.waits && !objects.isEmpty())
        steps += waitFor(Step::Settle, Change::Delete, objects);
    return steps;
}

} // namespace qd::deploy
