// SPDX-License-Identifier: GPL-3.0-or-later
// The operations that change live workloads, and record no revision.
#include "console/client/applications/target.h"
#include "console/client/compose/compose.h"
#include "console/client/project/one_off.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/deployment/claims.h"

namespace qd::applications {

using namespace kube;

namespace {

Task<kubeclient::Written>
patchWorkload(const Target *target, const QJsonObject &workload, const QJsonObject &patch)
{
    return target->client.patch(
        resourceNamed(stringAt(workload, "kind")), stringAt(workload, "metadata.namespace"),
        serviceNameOf(workload), PatchType::Merge, toCompactJson(patch));
}

/// Each wave depends only on earlier ones.
QList<Objects> wavesOf(Objects rest)
{
    QList<Objects> waves;
    while (!rest.isEmpty()) {
        const Objects all = std::exchange(rest, {});
        Objects &wave = waves.emplace_back();
        for (const QJsonObject &each : all) {
            const bool waits = std::ranges::any_of(all, [&each](const QJsonObject &other) {
                return annotationOf(each, compose::kDependsOn)
                    .contains(deploy::nameOf(other) + u'=');
            });
            (waits ? rest : wave) += each;
        }
        if (wave.isEmpty()) // a cycle
            wave.swap(rest);
    }
    return waves;
}

/// A workload's status does not count the pods that are terminating.
Task<> awaitNoPods(const Target *target, QJsonObject workload)
{
    const auto selector = podSelectorOf(workload);
    const QDeadlineTimer deadline(target->timeoutSeconds() * 1000LL);
    while (selector) {
        const kubeclient::Query query{
            stringAt(workload, "metadata.namespace"), selector->toString(),
            "status.phase!=Succeeded,status.phase!=Failed"};
        QD_CO_TRY_ASSIGN(pods, co_await target->client.list(resourceOf(Kind::Pod), query));
        if (pods->items.isEmpty())
            break;
        if (deadline.hasExpired())
            co_return fail(
                code::deadline,
                "Timed out: " + deploy::nameOf(pods->items.first()) + " is still stopping");
        co_await sleepFor(std::chrono::milliseconds(300));
    }
    co_return {};
}

bool isComposeService(const QJsonObject &workload)
{
    return !composepod::serviceOf(podTemplateOf(workload)).isEmpty();
}

/// A Compose service that has ended runs again only if the request names it: it may be a setup.
bool runsAgain(const Target *target, const QJsonObject &workload)
{
    return !arrayAt(target->request, "services").isEmpty() && isComposeService(workload) &&
           project::hasEnded(workload) && !isStopped(workload);
}

/// A Job runs only once, so a copy replaces it. If that is interrupted, the application reports it
/// as missing, and the next deployment creates it.
Task<> runAgain(const Target *target, QJsonObject workload)
{
    if (stringAt(workload, "kind") != u"Job") {
        QD_CO_TRY(
            co_await patchWorkload(target, workload, project::withRestartStamp(QJsonObject())));
        co_return {};
    }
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
    QD_CO_TRY(co_await project::removeAndWait(target->client, Objects(1, workload)));
    auto creation = target->client.apply(copy);
    QD_CO_TRY(co_await creation);
    co_return {};
}

/// A service that fails does not keep the later ones from being changed.
Response setRunning(Target *target, bool runs)
{
    QD_CO_TRY_ASSIGN(services, target->services());
    Objects changing = *services;
    changing.removeIf([target, runs](const QJsonObject &each) {
        return runningPatch(each, runs).isEmpty() && !(runs && runsAgain(target, each));
    });
    if (changing.isEmpty())
        co_return messageOf(
            runs ? QObject::tr("Nothing is stopped") : QObject::tr("Nothing is running"));
    QList<Objects> waves = wavesOf(changing);
    if (!runs) {
        std::ranges::reverse(waves);
        for (const QJsonObject &each : std::as_const(changing))
            QD_CO_TRY(deploy::checkStoppable(each));
    }
    Result<void> settled;
    for (const Objects &wave : std::as_const(waves)) {
        for (const QJsonObject &each : wave) {
            if (runs && runsAgain(target, each))
                QD_CO_TRY(co_await runAgain(target, each));
            else
                QD_CO_TRY(co_await patchWorkload(target, each, runningPatch(each, runs)));
        }
        if (runs && settled)
            settled = co_await awaitHealthy(target, wave);
        for (const QJsonObject &each : wave) {
            if (!runs && settled && target->waits())
                settled = co_await awaitNoPods(target, each);
        }
    }
    QD_CO_TRY(settled);
    co_return messageOf(
        (runs ? QObject::tr("Started %1") : QObject::tr("Stopped %1")).arg(target->key()));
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

} // namespace

Task<> awaitHealthy(const Target *target, Objects workloads)
{
    deploy::Plan plan{{target->ns, target->name}};
    for (const QJsonObject &each : std::as_const(workloads)) {
        if (stringAt(each, "kind") != u"Job" || isComposeService(each))
            plan.changes.append({deploy::Change::Update, each});
    }
    const QDeadlineTimer deadline(target->timeoutSeconds() * 1000LL);
    if (target->waits())
        QD_CO_TRY(
            co_await deploy::waitUntilReady(target->client, plan, target->progress, deadline));
    co_return {};
}

Response stop(Target *target)
{
    return setRunning(target, false);
}

Response start(Target *target)
{
    return setRunning(target, true);
}

Response restart(Target *target)
{
    QD_CO_TRY_ASSIGN(services, target->services());
    const QJsonObject stamp = project::withRestartStamp({});
    Objects ended;
    Objects restarted;
    for (const QJsonObject &each : *services) {
        if (runsAgain(target, each)) {
            ended += each;
            continue;
        }
        const QJsonObject stopping = runningPatch(each, false);
        if (isStopped(each)) {
            QD_CO_TRY(co_await patchWorkload(target, each, runningPatch(each, true)));
        } else if (stopping.isEmpty() || stringAt(each, "kind") == u"CronJob") {
            target->warnings += serviceNameOf(each) + " is not running, so it was not restarted";
            continue;
        } else if (canRoll(each, target->objectsOf(u"PersistentVolumeClaim"))) {
            QD_CO_TRY(co_await patchWorkload(target, each, stamp));
        } else {
            QD_CO_TRY(deploy::checkStoppable(each));
            QD_CO_TRY_ASSIGN(stopped, co_await patchWorkload(target, each, stopping));
            if (const auto gone = co_await awaitNoPods(target, each); !gone)
                co_return fail(gone.error().during(serviceNameOf(each) + " stays stopped"));
            QD_CO_TRY(co_await patchWorkload(target, each, runningPatch(stopped->object, true)));
        }
        restarted += each;
    }
    QD_CO_TRY(require(!restarted.isEmpty() || !ended.isEmpty(), target->warnings.join("; ")));
    QD_CO_TRY(co_await awaitHealthy(target, restarted));
    const QList<Objects> waves = wavesOf(ended); // last, because a migration needs its database
    for (const Objects &wave : waves) {
        for (const QJsonObject &each : wave)
            QD_CO_TRY(co_await runAgain(target, each));
        QD_CO_TRY(co_await awaitHealthy(target, wave));
    }
    co_return messageOf(QObject::tr("Restarted %1").arg(target->key()));
}

Response scale(Target *target)
{
    QD_CO_TRY_ASSIGN(service, target->onlyService());
    const QString name = serviceNameOf(*service);
    const qint64 replicas = integerAt(target->request, "replicas", -1);
    QD_CO_TRY(require(replicas >= 0, "Enter the number of replicas"));
    QD_CO_TRY(require(
        valueAt(*service, "spec.replicas").isDouble(),
        deploy::nameOf(*service) + " has no replicas"));
    const QString limit = singleWriterOf(*service, target->objectsOf(u"PersistentVolumeClaim"));
    QD_CO_TRY(require(
        limit.isEmpty() || replicas <= std::max(replicasOf(*service), 1LL),
        "Cannot scale " + name + ". " + limit));
    QJsonObject patch = runningPatch(*service, replicas > 0);
    setAt(patch, "spec.replicas", replicas);
    QD_CO_TRY(co_await patchWorkload(target, *service, patch));
    QD_CO_TRY(co_await recordReplicas(target, name, replicas));
    QD_CO_TRY(co_await awaitHealthy(target, Objects(1, *service)));
    co_return messageOf(QObject::tr("Scaled %1 to %2").arg(name).arg(replicas));
}

Response checkImages(Target *target)
{
    QD_CO_TRY_ASSIGN(services, target->services());
    QJsonArray items;
    for (const QJsonObject &each : *services) {
        const api::AppName request{target->ns, deploy::nameOf(each)};
        QD_CO_TRY_ASSIGN(
            images, co_await target->call(api::kAppImages, request, Target::kTransferMs));
        for (const api::AppImage &image : images->items) {
            QJsonObject item = api::toMap(image).toJsonObject();
            item.insert("service", serviceNameOf(each));
            item.insert("newer", isNewer(item));
            items += item;
        }
    }
    co_return QJsonObject{{"items", items}};
}

Response watchImages(Target *target)
{
    QD_CO_TRY_ASSIGN(services, target->services());
    const bool isOn = boolAt(target->request, "enabled", true);
    QJsonObject patch;
    setEntry(
        patch, "metadata.annotations", kWatchAnnotation, isOn ? QJsonValue("true") : QJsonValue());
    if (isOn) // fails if the server cannot check
        QD_CO_TRY(co_await checkImages(target));
    else
        setEntry(patch, "metadata.annotations", kImagesAnnotation, QJsonValue());
    for (const QJsonObject &each : *services)
        QD_CO_TRY(co_await patchWorkload(target, each, patch));
    co_return messageOf(
        isOn ? QObject::tr("Looking for newer images every 6 hours")
             : QObject::tr("No longer looking for newer images"));
}

} // namespace qd::applications
