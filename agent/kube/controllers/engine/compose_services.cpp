// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/compose_services.h"

#include "agent/kube/kinds/replication.h"
#include "shared/base/shutdown.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

namespace qd::kube::controllers {
namespace {

using composepod::ownClaimPrefix;

/// Marks a claim that no replica had while all of them ran. A new pod takes such a claim last.
constexpr const char *kSpareClaim = "quarterdeck/spare";

QJsonObject withClaimVolume(QJsonObject pod, const QString &volume, const QString &claim)
{
    const QJsonObject entry{
        {"name", volume}, {"persistentVolumeClaim", QJsonObject{{"claimName", claim}}}};
    setAt(pod, "spec.volumes", arrayAt(pod, "spec.volumes") << entry);
    return pod;
}

/// Replicas never share a claim of their own. Other services may, through `volumes_from`.
bool isClaimFree(const State &state, const Plan &plan, const Object &claim)
{
    const auto isUser = [&](const ObjectPtr &pod) {
        return !pod->deleting && !isPodTerminal(pod->json) &&
               kinds::claimsOf(pod->json).contains(claim.key) &&
               !composepod::borrowedClaimsOf(pod->json).contains(claim.key.name);
    };
    const auto isPlanned = [&](const Action &action) {
        return action.type == Action::Type::Create &&
               kinds::claimsOf(action.json).contains(claim.key);
    };
    return !claim.deleting && std::ranges::none_of(plan.actions, isPlanned) &&
           std::ranges::none_of(state.inNamespace(Kind::Pod, claim.key.ns), isUser);
}

/// A drain moves all claims of a pod or none, so this one follows the others, if there are any.
QJsonObject withPinning(const State &state, const QJsonObject &pod, QJsonObject claim)
{
    bool isPinned = !composepod::nodeDataOf(pod).isEmpty();
    for (const Key &key : kinds::claimsOf(pod)) {
        if (const ObjectPtr other = state.find(key);
            other && !key.name.startsWith(ownClaimPrefix(pod)))
            isPinned = annotationOf(other->json, "quarterdeck/pinned") == u"true";
    }
    // The second annotation marks a pin as ours; one that a user has set stays.
    const bool wasPinned = !annotationOf(claim, "quarterdeck/pinned-with-pod").isEmpty();
    for (const char *path :
         {"metadata.annotations.quarterdeck/pinned",
          "metadata.annotations.quarterdeck/pinned-with-pod"}) {
        if (isPinned)
            setAt(claim, path, "true");
        else if (wasPinned)
            removeAt(claim, path);
    }
    return claim;
}

/// A pod fails over only if all of its claims are replicated.
bool followsReplicatedClaims(const State &state, const QJsonObject &pod)
{
    return std::ranges::any_of(kinds::claimsOf(pod), [&state](const Key &key) {
        const ObjectPtr claim = state.find(key);
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        return volume && kinds::shouldBeReplicated(state, *volume);
    });
}

/// It belongs to the application and not to the workload, which it must outlive.
QJsonObject
newOwnClaim(const State &state, const Object &workload, const Object &pod, const QString &name)
{
    QJsonObject claim{{"metadata", QJsonObject{{"name", name}, {"namespace", pod.key.ns}}}};
    for (const char *key : {"app.kubernetes.io/instance", "app.kubernetes.io/component"})
        setEntry(
            claim, "metadata.labels", key, stringMapAt(pod.json, "metadata.labels").value(key));
    for (const char *key :
         {"app.quarterdeck/owner", "app.quarterdeck/source", composepod::kFullHostnames}) {
        if (const QString value = annotationOf(workload.json, key); !value.isEmpty())
            setEntry(claim, "metadata.annotations", key, value);
    }
    if (followsReplicatedClaims(state, pod.json))
        setEntry(claim, "metadata.annotations", kinds::kReplicatedMark, "true");
    setAt(claim, "spec.storageClassName", "local-path");
    setAt(claim, "spec.accessModes", QJsonArray{"ReadWriteOnce"});
    setAt(claim, "spec.resources.requests.storage", "1Gi");
    return claim;
}

/// The claim must be unbound, so that its volume is created on the pod's node.
void giveOwnClaim(const State &state, const ObjectPtr &pod, Plan &plan)
{
    Q_ASSERT(composepod::ownVolumeOf(pod->json).isEmpty());
    // The claim's number follows from the host name, which withHostname() later derives from it.
    const QString hostname = stringAt(pod->json, "spec.hostname");
    const bool isNumbered = stringAt(plan.subject->json, "spec.template.spec.hostname").isEmpty() &&
                            matchesWhole(hostname, R"(.*-[1-9]\d{0,3})");
    for (int number = isNumbered ? hostname.section(u'-', -1).toInt() - 1 : 0;; ++number) {
        const QString name = ownClaimPrefix(pod->json) + QString::number(number);
        const ObjectPtr claim = state.find({kinds::kClaim, pod->key.ns, name});
        if (!claim)
            plan.create(
                kinds::kClaim,
                withPinning(state, pod->json, newOwnClaim(state, *plan.subject, *pod, name)));
        else if (
            !stringAt(claim->json, "spec.volumeName").isEmpty() ||
            !isClaimFree(state, plan, *claim))
            continue;
        return plan.update(pod, withClaimVolume(pod->json, composepod::kOwnVolume, name));
    }
}

/// An existing pod gets "on-failure" only while it waits to repeat a successful run. A monitor of
/// 0.2 does not report that it was stopped, so a running service would seem to succeed at a reboot.
QJsonObject withRestartRule(const Object &workload, QJsonObject pod)
{
    const QJsonObject status = objectsAt(pod, "status.containerStatuses").value(0);
    const bool isRepeating = stringAt(status, "state.waiting.reason") == u"CrashLoopBackOff" &&
                             stringAt(status, "lastState.terminated.reason") == u"Completed";
    if (composepod::endsOnSuccess(workload.json) ? isRepeating : composepod::endsOnSuccess(pod))
        setEntry(
            pod, "metadata.annotations", composepod::kRestart,
            annotationOf(workload.json, composepod::kRestart));
    return pod;
}

/// The level is the length of the longest chain of `depends_on` below the workload, so a service
/// stops before all that it needs, directly or not. The limit also ends a cycle.
QJsonObject withStopLevel(const State &state, const ObjectPtr &workload, QJsonObject pod)
{
    int level = 0;
    for (std::set<ObjectPtr> step{workload}; level < nodestop::kMaxLevel; ++level) {
        std::set<ObjectPtr> needed;
        for (const ObjectPtr &each : step) {
            const QString conditions = annotationOf(each->json, "quarterdeck/depends-on");
            for (const QString &condition : conditions.split(u',', Qt::SkipEmptyParts)) {
                const Kind kind = condition.startsWith(u"Job/") ? Kind::Job : Kind::Deployment;
                const QString name = condition.section(u'/', 1).section(u'=', 0, 0);
                if (const ObjectPtr other = state.find({kind, workload->key.ns, name}))
                    needed.insert(other);
            }
        }
        if (needed.empty())
            break;
        step = std::move(needed);
    }
    if (level > 0)
        setEntry(pod, "metadata.annotations", nodestop::kLevelAnnotation, QString::number(level));
    return pod;
}

bool keepsSucceededReplicas(const Object &set)
{
    return composepod::endsOnSuccess(set.json) && integerAt(set.json, "spec.replicas", 1) > 0;
}

/// On a claim: the host name under which the service's first replica has written its data.
QString hostnameKeyOf(const QJsonObject &pod)
{
    return "hostname.quarterdeck/" + composepod::serviceOf(pod);
}

/// A pod of an earlier release has its own name as its host name. Its successors inherit that.
void recordHostname(const State &state, const Object &pod, Plan &plan)
{
    if (!stringAt(pod.json, "spec.hostname").isEmpty() ||
        integerAt(plan.subject->json, "spec.replicas") != 1)
        return;
    const QString key = hostnameKeyOf(pod.json);
    for (const Key &each : kinds::claimsOf(pod.json)) {
        const ObjectPtr claim = state.find(each);
        if (!claim || each.ns != pod.key.ns || !annotationOf(claim->json, key).isEmpty())
            continue;
        QJsonObject json = claim->json;
        setEntry(json, "metadata.annotations", key, pod.key.name);
        plan.update(claim, json);
    }
}

/// PROJECT-SERVICE-NUMBER, as Docker names the container. Replicas count from 1.
QString replicaHostname(const State &state, const QJsonObject &pod, int number)
{
    for (const Key &key : number == 1 ? kinds::claimsOf(pod) : QList<Key>()) {
        const ObjectPtr claim = state.find(key);
        if (claim && isDnsLabel(annotationOf(claim->json, hostnameKeyOf(pod))))
            return annotationOf(claim->json, hostnameKeyOf(pod));
    }
    constexpr qsizetype kMaxStemLength = 56;
    const QString project = stringMapAt(pod, "metadata.labels").value("app.kubernetes.io/instance");
    const QString stem = project + u'-' + composepod::serviceOf(pod);
    return stem.left(kMaxStemLength) + u'-' + QString::number(number);
}

/// Programs such as RabbitMQ file their data under the host name, so a pod takes its predecessor's.
/// Names are distinct only within the workload: a new version may start beside the old one.
QJsonObject withHostname(const State &state, const Plan &plan, QJsonObject pod)
{
    if (!stringAt(pod, "spec.hostname").isEmpty())
        return pod;
    QSet<QString> taken;
    for (const ObjectPtr &other : state.dependentsOf(plan.subject->uid)) {
        if (!other->deleting && !isPodTerminal(other->json))
            taken << stringAt(other->json, "spec.hostname") << other->key.name;
    }
    for (const Action &action : plan.actions)
        taken << stringAt(action.json, "spec.hostname");
    // A replica's own claim decides, so that the name stays with its data.
    const QString own = stringAt(composepod::ownVolumeOf(pod), "persistentVolumeClaim.claimName");
    int number = own.section(u'-', -1).toUShort() + 1;
    while (taken.contains(replicaHostname(state, pod, number)))
        ++number;
    if (const QString name = replicaHostname(state, pod, number); isDnsLabel(name))
        setAt(pod, "spec.hostname", name);
    return pod;
}

void maintainServicePod(const State &state, const ObjectPtr &pod, Plan &plan)
{
    const QString name =
        stringAt(composepod::ownVolumeOf(pod->json), "persistentVolumeClaim.claimName");
    if (name.isEmpty() && isConditionTrue(pod->json, composepod::kNeedsClaim))
        return giveOwnClaim(state, pod, plan);
    if (const ObjectPtr claim = state.find({kinds::kClaim, pod->key.ns, name}))
        plan.update(claim, withPinning(state, pod->json, claim->json));
    plan.update(pod, withStopLevel(state, plan.subject, withRestartRule(*plan.subject, pod->json)));
    if (plan.actions.empty())
        recordHostname(state, *pod, plan);
}

void markSpareClaims(const State &state, Plan &plan)
{
    const QString prefix = ownClaimPrefix(objectAt(plan.subject->json, "spec.template"));
    for (const ObjectPtr &claim : state.inNamespace(kinds::kClaim, plan.subject->key.ns)) {
        if (!claim->key.name.startsWith(prefix))
            continue;
        const bool isSpare = isClaimFree(state, plan, *claim);
        if (isSpare == (annotationOf(claim->json, kSpareClaim) == u"true"))
            continue;
        QJsonObject json = claim->json;
        setEntry(json, "metadata.annotations", kSpareClaim, isSpare ? "true" : "false");
        plan.update(claim, json);
    }
}

/// Adds the project's claim, unless the pod's volumes may be on another node than that one.
QJsonObject onProjectNode(const State &state, const QString &ns, const QJsonObject &pod)
{
    const ObjectPtr anchor = state.find({kinds::kClaim, ns, "project-directories"});
    if (!anchor || anchor->deleting || !boolAt(composepod::optionsOf(pod), "projectNode"))
        return pod;
    const auto placeOf = [&state](const ObjectPtr &claim) {
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        return volume ? objectAt(volume->json, "spec.nodeAffinity") : QJsonObject();
    };
    for (const Key &key : kinds::claimsOf(pod)) {
        const QJsonObject place = placeOf(state.find(key));
        if (key == anchor->key || (!place.isEmpty() && place != placeOf(anchor)))
            return pod;
    }
    return withClaimVolume(pod, anchor->key.name, anchor->key.name);
}

QJsonObject withInheritedClaims(const State &state, const Plan &plan, const QJsonObject &pod)
{
    const QString &ns = plan.subject->key.ns;
    std::vector<ObjectPtr> claims = state.inNamespace(kinds::kClaim, ns);
    std::stable_partition(claims.begin(), claims.end(), [](const ObjectPtr &claim) {
        return annotationOf(claim->json, kSpareClaim) != u"true";
    });
    for (const ObjectPtr &claim : claims) {
        if (claim->key.name.startsWith(ownClaimPrefix(pod)) && isClaimFree(state, plan, *claim))
            return onProjectNode(
                state, ns, withClaimVolume(pod, composepod::kOwnVolume, claim->key.name));
    }
    // A reader of a node's path joins the project's writers, unless its volumes already have a
    // node.
    const ObjectPtr anchor = state.find({kinds::kClaim, ns, "project-directories"});
    const bool isPlaced = std::ranges::any_of(kinds::claimsOf(pod), [&](const Key &key) {
        const ObjectPtr claim = state.find(key);
        return claim == anchor || (claim && kinds::boundVolumeOf(state, *claim));
    });
    if (anchor && !anchor->deleting && !isPlaced && !composepod::nodeDataOf(pod).isEmpty() &&
        objectAt(pod, "spec.nodeSelector").isEmpty())
        return withClaimVolume(pod, anchor->key.name, anchor->key.name);
    return onProjectNode(state, ns, pod);
}

} // namespace

qint64 succeededReplicas(const Input &input, const Object &set)
{
    if (!keepsSucceededReplicas(set))
        return 0;
    qint64 count = 0;
    for (const auto &[name, pod] : input.index.podsOf(set))
        count += pod.phase == PodInfo::Phase::Succeeded && !pod.deleting;
    return std::max(count, annotationOf(set.json, composepod::kSucceeded).toLongLong());
}

QJsonObject withServiceState(const State &state, const Plan &plan, QJsonObject pod)
{
    if (composepod::serviceOf(pod).isEmpty() || !composepod::ownVolumeOf(pod).isEmpty())
        return pod;
    pod = withStopLevel(state, plan.subject, pod);
    if (composepod::endsOnSuccess(plan.subject->json))
        setEntry(pod, "metadata.annotations", composepod::kRestart, "on-failure");
    return withHostname(state, plan, withInheritedClaims(state, plan, pod));
}

void maintainServicePods(const Input &input, Plan &plan)
{
    const Object &workload = *plan.subject;
    if (composepod::serviceOf(objectAt(workload.json, "spec.template")).isEmpty())
        return;
    qint64 withClaim = 0;
    for (const auto &[name, pod] : input.index.podsOf(workload)) {
        withClaim +=
            pod.isActive() && !composepod::ownVolumeOf(pod.object->json.retained()).isEmpty();
        if (!plan.actions.empty())
            return;
        if (pod.isActive())
            maintainServicePod(input.state, pod.object, plan);
        else if (
            pod.phase == PodInfo::Phase::Succeeded && !pod.deleting &&
            workload.key.kind != Kind::Job && !keepsSucceededReplicas(workload))
            plan.remove(pod.object);
    }
    if (plan.actions.empty() && withClaim > 0 &&
        withClaim == integerAt(workload.json, "spec.replicas", 1))
        markSpareClaims(input.state, plan);
}

} // namespace qd::kube::controllers
