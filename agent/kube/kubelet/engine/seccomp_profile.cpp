// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/seccomp_profile.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::kubelet {
namespace {

struct ArchitectureNames {
    QString inConditions;
    QString inFilters;
};

ArchitectureNames seccompNamesOf(const QString &architecture)
{
    static const QMap<QString, ArchitectureNames> exceptions{
        {"x86_64", {"amd64", "SCMP_ARCH_X86_64"}},
        {"i386", {"x86", "SCMP_ARCH_X86"}},
        {"arm64", {"arm64", "SCMP_ARCH_AARCH64"}}};
    return exceptions.value(architecture, {architecture, "SCMP_ARCH_" + architecture.toUpper()});
}

/// One result for each condition in a rule's `includes` or `excludes`.
QList<bool> testSeccompConditions(const QJsonObject &conditions, const SeccompTarget &target)
{
    QList<bool> results;
    if (const QStringList names = stringsAt(conditions, "arches"); !names.isEmpty())
        results += names.contains(seccompNamesOf(target.architecture).inConditions);
    for (const QString &capability : stringsAt(conditions, "caps"))
        results += target.capabilities.contains(capability);
    if (const QString version = stringAt(conditions, "minKernel"); !version.isEmpty())
        results += target.kernel >= QVersionNumber::fromString(version);
    return results;
}

} // namespace

Result<QString> resolveSeccompProfile(const QString &profile, const SeccompTarget &target)
{
    QD_TRY_ASSIGN(given, parseJsonObject(profile.toUtf8()));
    QD_TRY(require(!stringAt(*given, "defaultAction").isEmpty(), "it has no defaultAction"));
    // Not `listenerPath`, with which runc would connect to a socket of the node.
    QJsonObject filter;
    for (const char *field : {"defaultAction", "defaultErrnoRet", "architectures", "flags"})
        filter.insert(QLatin1String(field), valueAt(*given, field));
    for (const QJsonObject &entry : objectsAt(*given, "archMap")) {
        if (const QString name = stringAt(entry, "architecture");
            name == seccompNamesOf(target.architecture).inFilters)
            filter["architectures"] = arrayAt(entry, "subArchitectures") << name;
    }

    // A rule that is dropped for its form could be one that denies a call.
    const QJsonValue written = given->value(u"syscalls");
    QD_TRY(require(
        written.isArray() || written.isNull() || written.isUndefined(), "syscalls is no list"));
    QJsonArray rules;
    for (const QJsonValue each : written.toArray()) {
        QJsonObject rule = each.toObject();
        if (const QString name = rule.take(u"name").toString(); !name.isEmpty())
            rule["names"] = arrayAt(rule, "names") << name;
        QD_TRY(require(rule.value(u"names").isArray(), "a rule has no list of names"));
        if (!testSeccompConditions(rule.take(u"includes").toObject(), target).contains(false) &&
            !testSeccompConditions(rule.take(u"excludes").toObject(), target).contains(true))
            rules += rule;
    }
    filter["syscalls"] = rules;
    return QString::fromUtf8(toCompactJson(filter));
}

} // namespace qd::kube::kubelet
