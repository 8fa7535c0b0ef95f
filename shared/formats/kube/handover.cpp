// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/handover.h"

#include "shared/formats/kube/compose_runtime.h"

namespace qd::kube {
namespace {

constexpr int kHandoverVersion = 1;
constexpr qsizetype kMaxHandoverLength = 256;

/// Any other type of volume may outlive the pod.
bool isPrivateToPod(const QJsonObject &volume)
{
    static const QStringList types{"emptyDir", "secret", "configMap", "projected", "downwardAPI"};
    return std::ranges::any_of(types, [&](const QString &type) { return volume.contains(type); });
}

QString volumeObstacle(const QJsonObject &volume, const QJsonObject &container)
{
    const QString name = stringAt(volume, "name");
    if (name.startsWith(composepod::kDeviceVolumePrefix))
        return "it uses the device " + stringAt(volume, "hostPath.path");
    for (const QJsonObject &mount :
         objectsAt(container, "volumeMounts") + objectsAt(container, "volumeDevices")) {
        if (stringAt(mount, "name") == name && !boolAt(mount, "readOnly") &&
            !isPrivateToPod(volume))
            return "it can write to the volume at " + stringAt(mount, "mountPath") +
                   stringAt(mount, "devicePath");
    }
    return {};
}

} // namespace

QString Handover::encode() const
{
    return QString::fromLatin1(toCompactJson(
        {{"version", kHandoverVersion}, {"startsFirst", startsFirst}, {"port", port}}));
}

std::optional<Handover> handoverOf(const QJsonObject &object)
{
    const QString text = annotationOf(object, kHandoverAnnotation);
    if (text.isEmpty() || text.size() > kMaxHandoverLength)
        return {};
    const QJsonObject fields = parseJsonObject(text.toUtf8()).value_or(QJsonObject());
    const qint64 port = integerAt(fields, "port");
    if (integerAt(fields, "version") != kHandoverVersion || !std::in_range<quint16>(port))
        return {};
    return Handover{boolAt(fields, "startsFirst"), int(port)};
}

QString obstacleToOverlap(const QJsonObject &pod)
{
    if (boolAt(pod, "spec.hostNetwork"))
        return "it uses the node's network";
    if (const QStringList claims = composepod::writtenOwnClaimsOf(pod); !claims.isEmpty())
        return "it has data in the volume " + claims.first();
    for (const QJsonObject &container :
         objectsAt(pod, "spec.initContainers") + objectsAt(pod, "spec.containers")) {
        for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
            if (QString obstacle = volumeObstacle(volume, container); !obstacle.isEmpty())
                return obstacle;
        }
        for (const QJsonObject &port : objectsAt(container, "ports")) {
            if (const qint64 number = integerAt(port, "hostPort"); number > 0)
                return QStringLiteral("it takes port %1 of its node").arg(number);
        }
        const QStringList devices = objectAt(container, "resources.limits").keys().filter("/");
        if (!devices.isEmpty())
            return "it uses the device " + devices.first();
    }
    return {};
}

} // namespace qd::kube
