// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/workload.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_pod.h"

namespace qd::compose {
namespace {

QSet<QString> claimsOfTemplate(const QJsonObject &pod)
{
    QSet<QString> names;
    for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes"))
        names += kube::stringAt(volume, "persistentVolumeClaim.claimName");
    names.remove(QString());
    return names;
}

/// Services that write to a node's path, or share a volume or a network, all have the project's
/// claim. So no other service has a claim of theirs.
bool isTiedToNode(const QJsonObject &pod, const QSet<QString> &ownVolumes)
{
    return !ownVolumes.contains(claimsOfTemplate(pod)) ||
           !kube::composepod::nodeDataOf(pod).isEmpty() ||
           kube::objectAt(pod, "spec.nodeSelector").contains(u"kubernetes.io/hostname") ||
           kube::boolAt(kube::composepod::optionsOf(pod), "projectNode");
}

} // namespace

void pinClaims(Context &context, const Survey &survey)
{
    if (!survey.hasNodeData)
        return;

    // Another project may keep a borrowed or external claim on its node.
    QSet<QString> ownVolumes;
    for (const QJsonObject &object : std::as_const(context.project.objects)) {
        const QString name = kube::stringAt(object, "metadata.name");
        if (kube::stringAt(object, "kind") == u"PersistentVolumeClaim" && name != kProjectClaim)
            ownVolumes += name;
    }

    // A drain moves all claims of a pod or none.
    QSet<QString> pinned{kProjectClaim};
    for (const QJsonObject &object : std::as_const(context.project.objects)) {
        if (const QJsonObject pod = kube::objectAt(object, "spec.template");
            isTiedToNode(pod, ownVolumes))
            pinned += claimsOfTemplate(pod);
    }

    for (QJsonObject &object : context.project.objects) {
        if (kube::stringAt(object, "kind") == u"PersistentVolumeClaim" &&
            pinned.contains(kube::stringAt(object, "metadata.name")))
            kube::setEntry(object, "metadata.annotations", "quarterdeck/pinned", "true");
    }
    for (const auto &[name, defined] : survey.replicatedClaims) {
        if (pinned.contains(name))
            context.warn(*defined, "This volume cannot fail over: it is tied to a path on a node");
    }
}

} // namespace qd::compose
