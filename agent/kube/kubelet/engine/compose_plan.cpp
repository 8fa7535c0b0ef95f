// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/compose_plan.h"

#include "agent/kube/kinds/storage.h"
#include "shared/formats/kube/compose_addresses.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/protocol/deployment/plan.h"

namespace qd::kube::kubelet {

QString planImageProbes(const QJsonObject &options, const QJsonObject &image)
{
    constexpr qint64 kSecondNs = 1'000'000'000;
    if (!options.contains(u"healthcheck"))
        return {};
    const QJsonObject check = objectAt(image, "Healthcheck");
    QJsonObject timing = objectAt(options, "healthcheck");
    const auto inherit = [&](const char *key, const char *field, qint64 unit) {
        if (const qint64 value = integerAt(check, field); value > 0 && integerAt(timing, key) <= 0)
            setAt(timing, key, (value - 1) / unit + 1);
    };
    inherit("interval", "Interval", kSecondNs);
    inherit("timeout", "Timeout", kSecondNs);
    inherit("start_interval", "StartInterval", kSecondNs);
    inherit("retries", "Retries", 1);
    return QString::fromUtf8(
        toCompactJson(composepod::probesFor(stringsAt(check, "Test"), timing)));
}

QStringList planUlimits(
    nativeruntime::Process &process, const QJsonObject &options,
    const QMap<QString, qint64> &ceilings)
{
    const auto least = [](qint64 a, qint64 b) {
        return std::max<qint64>(qint64(std::min(quint64(a), quint64(b))), -1);
    };
    QStringList lowered;
    for (auto ceiling = ceilings.begin(); ceiling != ceilings.end(); ++ceiling) {
        const QJsonObject wanted = objectAt(options, "ulimits").value(ceiling.key()).toObject();
        if (wanted.isEmpty())
            continue;
        const qint64 hard = least(integerAt(wanted, "hard"), *ceiling);
        Q_ASSERT(*ceiling < 0 || (hard >= 0 && hard <= *ceiling));
        if (hard != integerAt(wanted, "hard"))
            lowered += ceiling.key() + u'=' + QString::number(hard);
        process.ulimits.append(
            {"RLIMIT_" + ceiling.key().toUpper(), least(integerAt(wanted, "soft"), hard), hard});
    }
    return lowered;
}

bool hasOwnInit(const QJsonObject &pod)
{
    return boolAt(pod, "spec.shareProcessNamespace") && !composepod::serviceOf(pod).isEmpty() &&
           arrayAt(pod, "spec.containers").size() == 1 &&
           arrayAt(pod, "spec.initContainers").isEmpty();
}

bool hasStoppingPredecessor(
    const State &state, const QJsonObject &pod,
    const std::function<bool(const QString &)> &isRunning)
{
    const auto isOfForm = [&state](const Key &key) {
        const ObjectPtr claim = state.find(key);
        return claim && annotationOf(claim->json, deploy::kSourceAnnotation) == u"form";
    };
    const QString service = composepod::serviceOf(pod);
    if (service.isEmpty() && std::ranges::none_of(kinds::claimsOf(pod), isOfForm))
        return false;

    const auto isPredecessor = [&](const ObjectPtr &other) {
        return other->deleting && other->uid != stringAt(pod, "metadata.uid") &&
               composepod::serviceOf(other->json) == service &&
               deploy::sharesWrittenData(other->json, pod) && isRunning(other->uid);
    };
    return std::ranges::any_of(
        state.inNamespace(Kind::Pod, stringAt(pod, "metadata.namespace")), isPredecessor);
}

QList<DeviceRequest> takeDevices(ContainerPlan &plan)
{
    QList<DeviceRequest> devices;
    for (const VolumeMount &mount : std::exchange(plan.mounts, {})) {
        const QString name = stringAt(mount.volume, "name");
        const QString path = stringAt(mount.volume, "hostPath.path");
        const QString access = mount.readOnly ? "r" : name.section(u'-', -1);
        if (name.startsWith(composepod::kDeviceVolumePrefix) && path.startsWith(u"/dev/"))
            devices.append({{.path = mount.target, .access = access, .mode = -1}, path, true});
        else
            plan.mounts += mount;
    }
    return devices;
}

QString takeHooks(nativeruntime::Process &process)
{
    const QString prefix = composepod::kHooksVariable + QStringLiteral("=");
    for (qsizetype i = 0; i < process.environment.size(); ++i) {
        if (process.environment[i].startsWith(prefix))
            return process.environment.takeAt(i).mid(prefix.size());
    }
    return {};
}

QJsonObject withoutGuards(const QJsonObject &pod, QJsonObject container)
{
    QStringList guards{composepod::kSettingsGuard, dockerview::kGuard};
    const QJsonObject options = composepod::optionsOf(pod);
    if (std::ranges::any_of(
            composepod::kGuardedOptions, [&options](auto key) { return options.contains(key); }))
        guards += composepod::kSharedNetworkGuard;
    QJsonArray sources;
    for (const QJsonObject &source : objectsAt(container, "envFrom")) {
        if (!guards.contains(stringAt(source, "configMapRef.name")))
            sources += source;
    }
    container["envFrom"] = sources;
    return container;
}

} // namespace qd::kube::kubelet
