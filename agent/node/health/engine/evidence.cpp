// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/evidence.h"

#include "agent/kube/core/pod_restarts.h"
#include "agent/kube/kinds/storage.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

#include <QSet>

namespace qd::health {
namespace {

using namespace kube;
using Fault = Evidence::Fault;

constexpr int kMaxWitnesses = 10;
/// A pod's problem may still be listed this long after the pod has settled.
constexpr qint64 kProblemLagMs = 6'000;
/// A failure that begins later than this is not blamed on the update.
constexpr qint64 kUpdateBlameSeconds = 1'800;

QString machineOf(const State &state, const QString &nodeName)
{
    const ObjectPtr node = state.find({Kind::Node, {}, nodeName});
    return node ? stringAt(node->json, "status.nodeInfo.machineID") : QString();
}

QDateTime momentOf(const QString &timestamp)
{
    return QDateTime::fromString(timestamp, Qt::ISODate);
}

/// Keeps the most specific fault.
void noteFault(Evidence &evidence, Fault fault, const QString &message, const QString &detail = {})
{
    if (fault <= evidence.fault)
        return;
    evidence.fault = fault;
    evidence.message = message.left(kMaxTextLength);
    evidence.detail = detail.left(kMaxTextLength);
}

void examineContainer(Evidence &evidence, const QJsonObject &spec, const QJsonObject &status)
{
    const QString waiting = stringAt(status, "state.waiting.reason");
    const QJsonObject end = objectAt(
        status, valueAt(status, "state.terminated").isObject() ? "state.terminated"
                                                               : "lastState.terminated");
    const QString ending = stringAt(end, "reason");
    if (waiting.contains(u"Image")) {
        noteFault(
            evidence, Fault::Image, stringAt(status, "state.waiting.message"),
            stringAt(spec, "image"));
    } else if (ending == u"OOMKilled") {
        const qint64 limit = unitsOf(valueAt(spec, "resources.limits.memory"));
        noteFault(
            evidence, Fault::Memory, "Out of memory", limit > 0 ? formatSize(limit) : QString());
    } else if (ending == u"Error" || (waiting == u"CrashLoopBackOff" && ending != u"Unknown")) {
        // "Unknown" is the end of a container whose node has restarted.
        noteFault(
            evidence, Fault::Crash,
            joinFacts(
                {QStringLiteral("Exit code %1").arg(integerAt(end, "exitCode")),
                 stringAt(end, "message")}));
    }
}

void examinePod(Evidence &evidence, const State &state, const QJsonObject &pod)
{
    evidence.nodes += machineOf(state, stringAt(pod, "spec.nodeName"));
    evidence.nodes +=
        machineOf(state, stringMapAt(pod, "spec.nodeSelector").value("kubernetes.io/hostname"));
    for (const Key &key : kinds::claimsOf(pod)) {
        const ObjectPtr claim = state.find(key);
        if (const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr)
            evidence.nodes += machineOf(state, kinds::managingNodeOf(*volume));
    }
    const QJsonObject ready = findCondition(pod, "Ready");
    const QDateTime since = momentOf(
        ready.isEmpty() ? stringAt(pod, "metadata.creationTimestamp")
                        : stringAt(ready, "lastTransitionTime"));
    if (!evidence.since.isValid() || since < evidence.since)
        evidence.since = since;
    // How the containers of such a pod have ended says nothing about the workload.
    if (!stringAt(pod, "metadata.deletionTimestamp").isEmpty())
        return;
    const QString message = stringAt(pod, "status.message");
    if (stringAt(pod, "status.reason") == u"Evicted")
        return noteFault(
            evidence, message.contains(u"ephemeral-storage") ? Fault::DiskPressure : Fault::None,
            message);

    const QJsonObject scheduled = findCondition(pod, "PodScheduled");
    if (const QString why = stringAt(scheduled, "message");
        stringAt(scheduled, "reason") == u"Unschedulable")
        noteFault(
            evidence, why.contains(u"disk-pressure") ? Fault::DiskPressure : Fault::Unschedulable,
            why);
    const auto specs = objectsAt(pod, "spec.initContainers") + objectsAt(pod, "spec.containers");
    for (const QJsonObject &status : objectsAt(pod, "status.initContainerStatuses") +
                                         objectsAt(pod, "status.containerStatuses")) {
        for (const QJsonObject &spec : specs) {
            if (spec["name"] == status["name"] && (!boolAt(status, "ready") || isPodReady(pod)))
                examineContainer(evidence, spec, status);
        }
    }
}

Evidence examineWorkload(const State &state, const ObjectPtr &workload, const QDateTime &now)
{
    Evidence evidence{
        .application = applicationOf(*workload).left(kMaxTextLength),
        .service = workload->key.name,
        .created = momentOf(stringAt(workload->json, "metadata.creationTimestamp"))};
    const Key &key = workload->key;
    if (annotationOf(workload->json, "app.quarterdeck/owner").isEmpty() &&
        annotationOf(workload->json, "meta.helm.sh/release-name").isEmpty())
        evidence.manifest = QStringList{resourceOf(key.kind).plural, key.ns, key.name}.join(u'/');
    std::vector<ObjectPtr> owners = state.dependentsOf(workload->uid);
    owners.push_back(workload);
    int budget = kMaxWitnesses;
    for (const ObjectPtr &owner : owners) {
        const Fault before = evidence.fault;
        for (const ObjectPtr &pod : state.dependentsOf(owner->uid)) {
            if (budget > 0 && pod->key.kind == Kind::Pod &&
                (!isPodReady(pod->json) || recentRestartOf(
                                               objectsAt(pod->json, "status.containerStatuses"),
                                               now.toMSecsSinceEpoch() - kProblemLagMs)) &&
                stringAt(pod->json, "status.phase") != u"Succeeded") {
                --budget;
                examinePod(evidence, state, pod->json);
            }
        }
        if (evidence.fault != before)
            evidence.followsUpdate =
                annotationOf(owner->json, "deployment.kubernetes.io/revision").toInt() > 1 &&
                momentOf(stringAt(owner->json, "metadata.creationTimestamp"))
                        .secsTo(evidence.since) < kUpdateBlameSeconds;
    }
    evidence.nodes.removeAll(QString());
    return evidence;
}

/// `secret` is "NAMESPACE/NAME".
QString applicationOfCertificate(const State &state, const QString &secret)
{
    const auto type =
        std::ranges::find(resources(), QStringLiteral("ingresses"), &Resource::plural);
    if (type == resources().end())
        return {};
    for (const ObjectPtr &ingress : state.inNamespace(type->kind, secret.section(u'/', 0, 0))) {
        for (const QJsonObject &tls : objectsAt(ingress->json, "spec.tls")) {
            if (stringAt(tls, "secretName") == secret.section(u'/', 1))
                return applicationOf(*ingress).left(kMaxTextLength);
        }
    }
    return {};
}

} // namespace

QHash<QString, Evidence> evidenceFor(
    const Problems &problems, const ProblemWorkloads &workloads, const kube::State &state,
    const QDateTime &now)
{
    QHash<QString, Evidence> all;
    QHash<QString, Evidence> examined; // by UID
    for (const HealthProblem &problem : problems) {
        if (const ObjectPtr workload = workloads.value(problem.id)) {
            if (!examined.contains(workload->uid))
                examined.insert(workload->uid, examineWorkload(state, workload, now));
            all.insert(problem.id, examined.value(workload->uid));
        } else if (problem.kind == u"tlsCertificate") {
            all.insert(problem.id, {applicationOfCertificate(state, problem.object)});
        }
    }
    return all;
}

QList<VolumeFacts> volumeFactsOf(
    const QList<LocalVolume> &volumes, const QList<Backup> &backups, const kube::State &state)
{
    QHash<QString, QDateTime> saved;
    for (const Backup &backup : backups) {
        for (const QString &claim : backup.state == u"damaged" ? QStringList() : backup.volumes)
            saved[claim] = std::max(saved.value(claim, backup.created), backup.created);
    }
    QHash<QString, QString> users; // by claim
    QSet<QString> namespaces;
    for (const LocalVolume &row : volumes)
        namespaces.insert(row.claim.section(u'/', 0, 0));
    for (const auto &[key, pod] : state.all(Kind::Pod)) {
        if (!namespaces.contains(key.ns) || pod->controllerUid.isEmpty())
            continue;
        for (const Key &claim : kinds::claimsOf(pod->json))
            users[claim.ns + u'/' + claim.name] =
                applicationOf(*controllingWorkload(state, controllingWorkload(state, pod)));
    }
    QList<VolumeFacts> all;
    for (const LocalVolume &row : volumes) {
        if (!row.claim.isEmpty())
            all.append(
                {row.name, row.claim, users.value(row.claim).left(kMaxTextLength),
                 machineOf(state, row.nodeName), machineOf(state, row.replicaNode),
                 row.isLostWith(row.nodeName), saved.value(row.claim), !row.replication.isEmpty(),
                 row.usedBytes});
    }
    return all;
}

} // namespace qd::health
