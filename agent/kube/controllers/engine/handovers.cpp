// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/handovers.h"

#include "agent/kube/kinds/storage.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/pod.h"

namespace qd::kube::controllers {

bool startsFirst(const State &state, const Object &deployment)
{
    if (!handoverOf(deployment.json).value_or(Handover()).startsFirst)
        return false;
    // The template may have been edited since the plan.
    const QJsonObject pod = objectAt(deployment.json, "spec.template");
    if (!obstacleToOverlap(pod).isEmpty())
        return false;
    // An image's VOLUME is in a claim that the template does not name, or is about to be. While the
    // old pod has that claim, the new one would get another, and start without the data.
    const auto isOwn = [prefix = composepod::ownClaimPrefix(pod)](const ObjectPtr &claim) {
        return claim->key.name.startsWith(prefix);
    };
    const auto needsClaim = [service = composepod::serviceOf(pod)](const ObjectPtr &each) {
        return each->labels.value("app.kubernetes.io/component") == service &&
               isConditionTrue(each->json, composepod::kNeedsClaim);
    };
    return std::ranges::none_of(state.inNamespace(kinds::kClaim, deployment.key.ns), isOwn) &&
           std::ranges::none_of(state.inNamespace(Kind::Pod, deployment.key.ns), needsClaim);
}

bool waitsForRoom(const Input &input, const Object &current, const Object &old)
{
    const auto reports = [](const Object &object, const char *condition, QStringView text) {
        return stringAt(findCondition(object.json, condition), "message").contains(text);
    };
    if (reports(current, "ReplicaFailure", u"exceeded quota")) // the plan has checked that it fits
        return true;
    // A larger pod may fit nowhere, and must then stop nothing.
    const Resources needed = podRequests(objectAt(current.json, "spec.template"));
    const Resources freed = podRequests(objectAt(old.json, "spec.template"));
    if (needed.cpuMillicores > freed.cpuMillicores || needed.memoryBytes > freed.memoryBytes)
        return false;
    return std::ranges::any_of(input.index.podsOf(current), [&](const auto &entry) {
        const Object &pod = *entry.second.object;
        return reports(pod, "PodScheduled", u"Insufficient") ||
               reports(pod, "PodScheduled", u"Too many pods");
    });
}

void passHandover(const QJsonObject &deployment, QJsonObject &set, bool isCurrent)
{
    const bool isWanted = handoverOf(deployment).has_value();
    const bool isPresent = handoverOf(set).has_value();
    // The current one gets the Deployment's annotations anyway, but never loses one.
    if (isCurrent && isPresent && !isWanted)
        setEntry(set, "metadata.annotations", kHandoverAnnotation, "{}");
    // Old pods only drain, because they may listen on another port.
    if (!isCurrent && !isPresent && isWanted)
        setEntry(set, "metadata.annotations", kHandoverAnnotation, Handover().encode());
}

QJsonObject withHandover(const Object &set, QJsonObject pod)
{
    if (const QString value = annotationOf(set.json, kHandoverAnnotation); !value.isEmpty())
        setEntry(pod, "metadata.annotations", kHandoverAnnotation, value);
    return pod;
}

void maintainHandovers(const Input &input, Plan &plan)
{
    const Object &set = *plan.subject;
    if (!plan.actions.empty() || annotationOf(set.json, kHandoverAnnotation).isEmpty())
        return;
    const auto wanted = handoverOf(set.json);
    for (const auto &[name, pod] : input.index.podsOf(set)) {
        const auto own = handoverOf(pod.object->json);
        if (!pod.isActive() || own == wanted)
            continue;
        // A pod gets a port only when it is created. A mistyped one would otherwise go unnoticed,
        // and keep the pod unready after its next crash or reboot.
        const Handover kept{.port = own && wanted && own->port == wanted->port ? own->port : 0};
        QJsonObject json = pod.object->json;
        setEntry(json, "metadata.annotations", kHandoverAnnotation, wanted ? kept.encode() : "{}");
        plan.updateInBulk(pod.object, json);
    }
}

} // namespace qd::kube::controllers
