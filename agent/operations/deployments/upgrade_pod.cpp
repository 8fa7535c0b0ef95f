// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/upgrade_pod.h"

#include "agent/operations/deployments/upgrade_script.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/protocol/application/workloads.h"

namespace qd::deployments {
namespace {

/// Followed by the role of a container.
constexpr QLatin1String kDataPathPrefix("quarterdeck/data-path.");

/// `role` is "old" or "new".
QJsonObject upgradeContainerOf(const QString &role, const char *script, const UpgradeSide &side)
{
    QStringList command{"sh", "-c", QString(kUpgradePrelude) + script, role, side.data.path};
    for (const QString &option : side.server.settings) {
        // The pod has neither the service's files nor its variables, and viewers can read it.
        const bool mayBeSecret =
            matchesWhole(option, R"((?s)--[\w.-]*(conninfo|command|password|secret|token)=.*)");
        if (!mayBeSecret && !matchesWhole(option, R"(--\w+[-_]file=.*|.*\$\(.*)"))
            command += option;
    }
    return copyingContainerOf(role, side, command);
}

} // namespace

QJsonObject copyingContainerOf(const QString &name, const UpgradeSide &side, QStringList command)
{
    const QJsonArray mounts{
        QJsonObject{{"name", "source"}, {"mountPath", "/source"}, {"readOnly", true}},
        QJsonObject{{"name", kScratchVolume}, {"mountPath", "/scratch"}}};
    QJsonObject container{
        {"name", name},
        {"image", side.image.image},
        {"imagePullPolicy", "IfNotPresent"},
        {"command", kube::composepod::escaped(std::move(command))},
        {"volumeMounts", mounts}};

    // Only root can copy the files of other services, and keep their owners.
    const QJsonObject model = applications::mainContainerOf(side.workload);
    const bool isRootForbidden =
        kube::boolAt(model, "securityContext.runAsNonRoot") ||
        kube::boolAt(deploy::podOf(side.workload), "spec.securityContext.runAsNonRoot");
    kube::setAt(container, "resources", model["resources"]);
    kube::setAt(
        container, "securityContext",
        isRootForbidden ? model["securityContext"] : QJsonObject{{"runAsUser", 0}});
    return container;
}

QJsonObject copyPodOf(const QString &name, const UpgradeSide &from, const UpgradeSide &to)
{
    QJsonObject source{{"name", "source"}};
    source["persistentVolumeClaim"] = QJsonObject{{"claimName", to.data.claim}, {"readOnly", true}};
    QJsonObject claim{{"storageClassName", "local-path"}};
    claim["accessModes"] = QJsonArray{"ReadWriteOnce"};
    kube::setAt(claim, "resources.requests.storage", "1Gi");
    QJsonObject scratch{{"name", kScratchVolume}};
    kube::setAt(scratch, "ephemeral.volumeClaimTemplate.spec", claim);

    QJsonObject spec{
        {"volumes", QJsonArray{source, scratch}},
        {"restartPolicy", "Never"},
        {"terminationGracePeriodSeconds", 1},
        {"automountServiceAccountToken", false},
        {"enableServiceLinks", false}};
    const QJsonObject model = kube::objectAt(deploy::podOf(to.workload), "spec");
    for (const char *field : {"imagePullSecrets", "securityContext", "tolerations"})
        kube::setAt(spec, field, kube::valueAt(model, field));

    QJsonObject pod{{"apiVersion", "v1"}, {"kind", "Pod"}, {"spec", spec}};
    const QJsonObject pins{{from.image.image, from.image.pin}, {to.image.image, to.image.pin}};
    const QJsonObject annotations{
        {kube::kImagePinsAnnotation, QString::fromUtf8(kube::toCompactJson(pins))},
        {kube::kImageHoldAnnotation, "never"},
        {kDataPathPrefix + QString("old"), from.data.path},
        {kDataPathPrefix + QString("new"), to.data.path}};
    pod["metadata"] = QJsonObject{{"name", name}, {"annotations", annotations}};
    return pod;
}

QJsonObject upgradePodOf(const QString &name, const UpgradeSide &from, const UpgradeSide &to)
{
    UpgradeSide old = from;
    if (old.image.image == to.image.image) // a tag has moved, but a name can have only one pin
        old.image.image += old.image.image.section(u'/', -1).contains(u':') ? "-old" : ":old";

    const QJsonArray containers{
        upgradeContainerOf("old", kOldServerScript, old),
        upgradeContainerOf("new", kNewServerScript, to)};
    QJsonObject pod = copyPodOf(name, old, to);
    kube::setAt(pod, "spec.containers", containers);
    return pod;
}

QStringList dataPathsOf(const QJsonObject &pod)
{
    return {
        kube::annotationOf(pod, kDataPathPrefix + QString("old")),
        kube::annotationOf(pod, kDataPathPrefix + QString("new"))};
}

} // namespace qd::deployments
