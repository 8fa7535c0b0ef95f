// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/pod_security.h"

#include "agent/kube/admission/pod_security_controls.h"

namespace qd::kube::admission {
namespace podsecurity {
namespace {

constexpr qsizetype kMaxCheckedPods = 3000;

const QString kLabelPrefix = QStringLiteral("pod-security.kubernetes.io/");
const QStringList kLevelNames{"privileged", "baseline", "restricted"};

std::optional<Level> parseLevel(const QString &text)
{
    const qsizetype index = kLevelNames.indexOf(text);
    return index < 0 ? std::nullopt : std::optional(Level(index));
}

std::optional<qint64> parseVersion(const QString &text)
{
    if (text == u"latest")
        return kLatestVersion;
    const qint64 minor = text.mid(3).toLongLong();
    const bool isExact = minor >= 0 && text == "v1." + QString::number(minor);
    return isExact ? std::optional(minor) : std::nullopt;
}

/// An invalid level counts as `ifInvalid`, and an invalid version as the latest.
Standard labelledStandard(const StringMap &labels, const QString &mode, Level ifInvalid)
{
    return {
        parseLevel(labels.value(kLabelPrefix + mode, "privileged")).value_or(ifInvalid),
        parseVersion(labels.value(kLabelPrefix + mode + "-version")).value_or(kLatestVersion)};
}

Standard enforcedStandard(const StringMap &labels)
{
    return labelledStandard(labels, "enforce", Level::Restricted);
}

/// Without a level of its own, warn follows a valid enforce label.
Standard warnedStandard(const StringMap &labels)
{
    const Standard own = labelledStandard(labels, "warn", Level::Privileged);
    if (labels.contains(kLabelPrefix + "warn"))
        return own;
    const Standard enforced = labelledStandard(labels, "enforce", Level::Privileged);
    const bool hasVersion = labels.contains(kLabelPrefix + "warn-version");
    return {enforced.level, hasVersion ? own.version : enforced.version};
}

QString quotedName(Standard standard)
{
    const QString version =
        standard.version == kLatestVersion ? "latest" : "v1." + QString::number(standard.version);
    return '"' + kLevelNames[qsizetype(standard.level)] + ':' + version + '"';
}

/// Empty if the pod meets the standard.
QString describeViolations(const QString &verb, Standard standard, const QJsonObject &pod)
{
    QStringList parts;
    for (const Violation &violation : findViolations(standard, pod))
        parts += violation.reason + " (" + violation.detail + ')';
    if (parts.isEmpty())
        return {};
    return verb + " PodSecurity " + quotedName(standard) + ": " + parts.join(", ");
}

/// An update that keeps these is exempt, so that a pod from before the label can be cleaned up.
QStringList containerImages(const QJsonObject &pod)
{
    QStringList images;
    for (const QJsonObject &container : everyContainer(pod))
        images += stringAt(container, "image");
    return images;
}

/// Puts one pod of each controller before its other replicas.
QList<QJsonObject> distinctPodsFirst(const QList<QJsonObject> &pods)
{
    QList<QJsonObject> distinct;
    QList<QJsonObject> replicas;
    QSet<QString> controllers;
    for (const QJsonObject &pod : pods) {
        bool isReplica = false;
        for (const QJsonObject &owner : objectsAt(pod, "metadata.ownerReferences")) {
            if (boolAt(owner, "controller")) {
                isReplica = controllers.contains(stringAt(owner, "uid"));
                controllers.insert(stringAt(owner, "uid"));
            }
        }
        (isReplica ? replicas : distinct) += pod;
    }
    return distinct + replicas;
}

/// One sorted line for each combination of violated controls.
QStringList summarizeViolations(Standard standard, const QList<QJsonObject> &pods)
{
    QMap<QString, QStringList> namesByReasons;
    for (const QJsonObject &pod : pods) {
        QStringList reasons;
        for (const Violation &violation : findViolations(standard, pod))
            reasons += violation.reason;
        if (!reasons.isEmpty())
            namesByReasons[reasons.join(", ")] += stringAt(pod, "metadata.name");
    }
    QStringList lines;
    for (const auto &[reasons, names] : namesByReasons.asKeyValueRange()) {
        QString line = std::ranges::min(names);
        if (const qsizetype others = names.size() - 1; others > 0)
            line += QStringLiteral(" (and %1 other pod%2)").arg(others).arg(others > 1 ? "s" : "");
        lines += line + ": " + reasons;
    }
    lines.sort();
    return lines;
}

/// The key and value of each invalid label, in the order in which Kubernetes reports them.
QList<std::pair<QString, QString>> invalidLabels(const StringMap &labels)
{
    QList<std::pair<QString, QString>> found;
    for (const char *mode : {"enforce", "audit", "warn"}) {
        const QString level = kLabelPrefix + mode;
        const QString version = level + "-version";
        if (labels.contains(level) && !parseLevel(labels[level]))
            found.emplaceBack(level, labels[level]);
        if (labels.contains(version) && !parseVersion(labels[version]))
            found.emplaceBack(version, labels[version]);
    }
    return found;
}

} // namespace
} // namespace podsecurity

PodSecurityVerdict checkPodSecurity(
    const StringMap &namespaceLabels, const QJsonObject &object, const QJsonObject &previous)
{
    using namespace podsecurity;
    const QString kind = stringAt(object, "kind");
    QJsonObject pod = object;
    if (kind == u"Pod") {
        if (!previous.isEmpty() && containerImages(pod) == containerImages(previous))
            return {};
        const QString denial =
            describeViolations("violates", enforcedStandard(namespaceLabels), pod);
        if (!denial.isEmpty())
            return {denial, {}};
    } else {
        pod = objectAt(
            object, kind == u"CronJob" ? "spec.jobTemplate.spec.template" : "spec.template");
    }
    const QString warning =
        describeViolations("would violate", warnedStandard(namespaceLabels), pod);
    return {{}, warning.isEmpty() ? QStringList() : QStringList{warning}};
}

QStringList warnAboutExistingPods(
    const QJsonObject &ns, const QJsonObject &previous, const QList<QJsonObject> &pods)
{
    using namespace podsecurity;
    const Standard now = enforcedStandard(stringMapAt(ns, "metadata.labels"));
    const Standard before = enforcedStandard(stringMapAt(previous, "metadata.labels"));
    if (now.level == Level::Privileged ||
        (now.version == before.version && now.level <= before.level))
        return {};
    QStringList warnings;
    if (pods.size() > kMaxCheckedPods)
        warnings += QStringLiteral("new PodSecurity enforce level only checked against the first "
                                   "%1 of %2 existing pods")
                        .arg(kMaxCheckedPods)
                        .arg(pods.size());
    const QStringList lines =
        summarizeViolations(now, distinctPodsFirst(pods).mid(0, kMaxCheckedPods));
    if (!lines.isEmpty())
        warnings += "existing pods in namespace \"" + stringAt(ns, "metadata.name") +
                    "\" violate the new PodSecurity enforce level " + quotedName(now);
    return warnings + lines.mid(0, Field::kMaxFindings);
}

void checkPodSecurityLabels(const Field &labels, const StringMap &previous)
{
    using namespace podsecurity;
    const auto invalid = invalidLabels(stringMapAt({{"labels", labels.value()}}, "labels"));
    if (invalid == invalidLabels(previous))
        return;
    const auto entries = labels.entries();
    for (const auto &[key, value] : invalid) {
        std::ranges::find(entries, key, &std::pair<QString, Field>::first)
            ->second.invalid(
                key.endsWith(u"-version") ? QString(R"(must be "latest" or "v1.x")")
                                          : "must be one of " + kLevelNames.join(", "));
    }
}

} // namespace qd::kube::admission
