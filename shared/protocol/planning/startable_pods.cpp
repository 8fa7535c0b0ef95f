// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/release.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/planning/startable.h"

#include <QRegularExpression>

namespace qd::deploy {
namespace {

using kube::stringAt;

Task<QJsonObject> tryPodOf(Target *cluster, const QJsonObject &workload)
{
    QJsonObject pod = podOf(workload);
    pod["apiVersion"] = "v1";
    pod["kind"] = "Pod";
    kube::removeAt(pod, "metadata.name");
    kube::setAt(pod, "metadata.generateName", QString(stringAt(workload, "metadata.name") + u'-'));
    kube::setAt(pod, "metadata.namespace", cluster->namespaceOf(workload));
    for (const QJsonObject &claim : kube::objectsAt(workload, "spec.volumeClaimTemplates")) {
        QJsonObject volume{{"name", stringAt(claim, "metadata.name")}};
        kube::setAt(volume, "persistentVolumeClaim.claimName", stringAt(volume, "name"));
        kube::setAt(pod, "spec.volumes", kube::arrayAt(pod, "spec.volumes") + volume);
    }
    return cluster->write(Target::Create, pod, true);
}

/// If so, today's verdict on a pod says nothing about the one after the plan.
bool changesAdmission(const Change &change)
{
    static const QRegularExpression kinds(
        "^(Namespace|LimitRange|ResourceQuota|ServiceAccount|PriorityClass|RuntimeClass)$|"
        "^(Validating|Mutating)");
    return isWrite(change) && stringAt(change.object, "kind").contains(kinds);
}

/// Whether a pod exceeds a quota of CPU or memory even without the pods that the plan changes.
Task<bool> exceedsQuotaAfterwards(Target *cluster, Plan plan, QString denial)
{
    static const QRegularExpression figures(
        R"(requested: (limits\.|requests\.|)(cpu|memory)=([\w.]+), )"
        R"(used: [\w.]+=([\w.]+), limited: [\w.]+=([\w.]+))");
    const QRegularExpressionMatch match = figures.match(denial);
    if (!match.hasMatch())
        co_return false;
    const char *section =
        match.captured(1) == u"limits." ? "resources.limits" : "resources.requests";
    qint64 used = kube::milliOf(match.captured(4));
    for (const Change &change : std::as_const(plan.changes)) {
        if (!isWrite(change) || podOf(change.before).isEmpty())
            continue;
        QD_CO_TRY_ASSIGN(pods, co_await cluster->podsOf(change.before));
        for (const QJsonObject &pod : *pods) {
            for (const QJsonObject &container : containersOf(pod)) {
                const QJsonValue amount =
                    kube::objectAt(container, section).value(match.captured(2));
                used -= kube::isPodTerminal(pod) ? 0 : std::min(used, kube::milliOf(amount));
            }
        }
    }
    co_return kube::milliOf(match.captured(3)) > kube::milliOf(match.captured(5)) - used;
}

/// Whether the workload's controller will get the error that the dry run got.
Task<bool> appliesToController(Target *cluster, Plan plan, QJsonObject before, Error error)
{
    const QString text = error.text();
    if (error.code == code::unreachable || error.code == code::deadline)
        co_return fail(error);
    if (text.contains(u"exceeded quota"))
        co_return co_await exceedsQuotaAfterwards(cluster, plan, text);
    // A webhook or a policy may object to the user, or to a pod without an owner. It objects to the
    // template if it admits the previous one.
    if (text.contains(u"denied the request") || text.contains(u"denied request")) {
        if (before.isEmpty())
            co_return false;
        const auto previous = co_await tryPodOf(cluster, before);
        co_return previous.has_value();
    }
    // A missing account may still be created by someone else, and a new workload can wait for it.
    if (before.isEmpty() && text.contains(u" found"))
        co_return false;
    co_return kube::hasReason(error, "Forbidden") && !text.contains(u"cannot create resource");
}

bool hasSettingsGuard(const QJsonObject &workload)
{
    const QJsonObject container = containersOf(podOf(workload)).value(0);
    return std::ranges::any_of(kube::objectsAt(container, "envFrom"), [](const QJsonObject &from) {
        return stringAt(from, "configMapRef.name") ==
               QLatin1String(kube::composepod::kSettingsGuard);
    });
}

bool stopsAtSettingsGuard(const QJsonObject &node)
{
    const QString prefix = QStringLiteral("quarterdeck://");
    const QString runtime = stringAt(node, "status.nodeInfo.containerRuntimeVersion");
    return runtime.startsWith(prefix) &&
           releaseOf(runtime.mid(prefix.size())) < QVersionNumber(0, 6);
}

} // namespace

Task<> checkNodesKnowSettings(Target *cluster, Plan plan)
{
    QStringList workloads;
    for (const Change &change : std::as_const(plan.changes)) {
        if (restartsPods(change) && hasSettingsGuard(change.object))
            workloads += nameOf(change.object);
    }
    if (workloads.isEmpty())
        co_return {};

    const QJsonObject type{{"apiVersion", "v1"}, {"kind", "Node"}};
    const auto nodes = co_await cluster->listAll(type);
    if (!nodes && kube::hasReason(nodes.error(), "Forbidden"))
        co_return {};
    QD_CO_TRY(nodes);
    QStringList older;
    for (const QJsonObject &node : *nodes) {
        if (stopsAtSettingsGuard(node))
            older += stringAt(node, "metadata.name");
    }
    if (older.isEmpty())
        co_return {};
    co_return fail(
        code::conflict,
        workloads.join(", ") + ": A setting needs 0.6 on every node, but 0.5 runs on " +
            older.join(", ") + ". Deploy after the upgrade, or remove the setting; " +
            "such settings are hooks, volumes_from, new anonymous volumes, group names, " +
            "security_opt and bind options");
}

Task<> checkPodsAreAdmitted(Target *cluster, Plan plan)
{
    if (std::ranges::any_of(plan.changes, changesAdmission))
        co_return {};
    for (const Change &change : std::as_const(plan.changes)) {
        if (!startsPods(change))
            continue;
        const auto trial = co_await tryPodOf(cluster, change.after);
        if (trial)
            continue;
        QD_CO_TRY_ASSIGN(
            applies, co_await appliesToController(cluster, plan, change.before, trial.error()));
        static const QRegularExpression generatedName(R"(^pods "[^"]*" is forbidden: )");
        if (*applies)
            co_return fail(
                code::conflict, nameOf(change.object) + ": Its pods would be refused: " +
                                    trial.error().text().remove(generatedName));
    }
    co_return {};
}

} // namespace qd::deploy
