// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/pod_security_controls.h"

#include "shared/base/json_text.h"

#include <functional>

namespace qd::kube::admission::podsecurity {
namespace {

struct Subject {
    QJsonObject spec;
    StringMap annotations;
    QList<QJsonObject> containers;
    qint64 version = 0;
};

using Outcome = std::optional<Violation>;
/// The forbidden values in a container, a volume or a pod's spec.
using Finder = std::function<QStringList(const QJsonObject &)>;

QString listed(const QStringList &items, const QString &quote = "\"")
{
    QStringList shown;
    for (const QString &item : items.mid(0, Violation::kMaxListed)) {
        const bool isLong = item.size() > Violation::kMaxItemLength;
        shown += quote + (isLong ? item.left(Violation::kMaxItemLength) + "..." : item) + quote;
    }
    if (items.size() > shown.size())
        shown += QStringLiteral("and %1 more").arg(items.size() - shown.size());
    return shown.join(", ");
}

QString plural(const QString &noun, const QStringList &items)
{
    return items.size() == 1 ? noun : noun + 's';
}

QString counted(const QString &noun, const QStringList &items, const QString &quote = "\"")
{
    return plural(noun, items) + ' ' + listed(items, quote);
}

QStringList sortedSet(QStringList items)
{
    items.sort();
    items.erase(std::unique(items.begin(), items.end()), items.end());
    return items;
}

/// The parts of a pod that have forbidden values.
struct Offenders {
    bool includesPod = false;
    QStringList names;
    QStringList values; ///< sorted and unique

    bool isEmpty() const { return values.isEmpty(); }
    QString uses() const { return names.size() == 1 ? " uses " : " use "; }
    QString who() const
    {
        if (names.isEmpty())
            return "pod";
        return (includesPod ? "pod and " : "") + counted("container", names);
    }
    Outcome violation(const QString &reason, const QString &predicate) const
    {
        return isEmpty() ? Outcome() : Violation{reason, who() + predicate};
    }
};

Offenders among(const QList<QJsonObject> &parts, const Finder &find, QStringList ofPod = {})
{
    Offenders found{!ofPod.isEmpty(), {}, std::move(ofPod)};
    for (const QJsonObject &part : parts) {
        if (const QStringList values = find(part); !values.isEmpty()) {
            found.names += stringAt(part, "name");
            found.values += values;
        }
    }
    found.values = sortedSet(found.values);
    return found;
}

Offenders inPodOrContainers(const Subject &pod, const Finder &find)
{
    return among(pod.containers, find, find(pod.spec));
}

Finder where(std::function<bool(const QJsonObject &)> isForbidden)
{
    return [isForbidden = std::move(isForbidden)](const QJsonObject &part) {
        return isForbidden(part) ? QStringList{QString()} : QStringList();
    };
}

Finder equals(const char *path, const QJsonValue &value)
{
    return where([=](const QJsonObject &part) { return valueAt(part, path) == value; });
}

/// For a string or a list of strings.
Finder otherThan(const char *path, const QStringList &allowed)
{
    return [=](const QJsonObject &part) {
        const QJsonValue value = valueAt(part, path);
        QStringList values =
            value.isString() ? QStringList{value.toString()} : stringsAt(part, path);
        values.removeIf([&](const QString &one) { return allowed.contains(one); });
        return values;
    };
}

/// For a setting that containers inherit and that each of them must have.
Outcome requireSetting(
    const Subject &pod, const char *path, const QString &reason, const QString &expectation)
{
    const Offenders found = among(pod.containers, equals(path, QJsonValue::Undefined));
    if (found.isEmpty() || !valueAt(pod.spec, path).isUndefined())
        return {};
    return Violation{reason, "pod or " + found.who() + " must set " + path + expectation};
}

QString assignment(const QString &key, const QString &value)
{
    return key + '=' + QString::fromUtf8(compactJson(value));
}

bool isConfinedProfile(const QString &annotation)
{
    return annotation == u"runtime/default" || annotation.startsWith(u"localhost/");
}

Outcome appArmor(const Subject &pod)
{
    const Offenders found = inPodOrContainers(
        pod, otherThan("securityContext.appArmorProfile.type", {"RuntimeDefault", "Localhost"}));
    QStringList annotations;
    for (const auto &[key, value] : pod.annotations.asKeyValueRange()) {
        if (key.startsWith(u"container.apparmor.security.beta.kubernetes.io/") &&
            !value.isEmpty() && !isConfinedProfile(value))
            annotations += assignment(key, value);
    }
    QStringList setters;
    if (!found.isEmpty())
        setters += found.who();
    if (!annotations.isEmpty())
        setters += plural("annotation", annotations);
    if (setters.isEmpty())
        return {};
    const QStringList values = found.values + sortedSet(annotations);
    return Violation{
        plural("forbidden AppArmor profile", values),
        setters.join(" and ") + " must not set AppArmor profile type to " + listed(values)};
}

Outcome addedCapabilities(const Subject &pod, const QString &reason, const QStringList &allowed)
{
    const Offenders found =
        among(pod.containers, otherThan("securityContext.capabilities.add", allowed));
    return found.violation(
        reason,
        " must not include " + listed(found.values) + " in securityContext.capabilities.add");
}

Outcome baselineCapabilities(const Subject &pod)
{
    return addedCapabilities(
        pod, "non-default capabilities",
        {"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD",
         "NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"});
}

Outcome hostNamespaces(const Subject &pod)
{
    QStringList shared;
    for (const char *field : {"hostNetwork", "hostPID", "hostIPC"}) {
        if (boolAt(pod.spec, field))
            shared += field + QStringLiteral("=true");
    }
    return shared.isEmpty() ? Outcome() : Violation{"host namespaces", shared.join(", ")};
}

/// Not a control of Kubernetes, where a claim's name cannot lead to another namespace.
Outcome sharedClaims(const Subject &pod)
{
    const Offenders found =
        among(objectsAt(pod.spec, "volumes"), where([](const QJsonObject &volume) {
                  return stringAt(volume, "persistentVolumeClaim.claimName").contains(u'/');
              }));
    return found.isEmpty() ? Outcome() : Violation{"shared claims", counted("volume", found.names)};
}

Outcome hostPathVolumes(const Subject &pod)
{
    const Offenders found = among(
        objectsAt(pod.spec, "volumes"),
        where([](const QJsonObject &volume) { return volume.contains(u"hostPath"); }));
    return found.isEmpty() ? Outcome()
                           : Violation{"hostPath volumes", counted("volume", found.names)};
}

Outcome hostPorts(const Subject &pod)
{
    const Offenders found = among(pod.containers, [](const QJsonObject &container) {
        QStringList ports;
        for (const QJsonObject &port : objectsAt(container, "ports")) {
            if (const qint64 number = integerAt(port, "hostPort"); number != 0)
                ports += QString::number(number);
        }
        return ports;
    });
    return found.violation("hostPort", found.uses() + counted("hostPort", found.values, {}));
}

Outcome handlerHosts(const Subject &pod)
{
    Offenders found = among(pod.containers, [](const QJsonObject &container) {
        QStringList hosts;
        for (const char *path :
             {"livenessProbe", "readinessProbe", "startupProbe", "lifecycle.postStart",
              "lifecycle.preStop"}) {
            const QJsonObject handler = objectAt(container, path);
            hosts << stringAt(handler, "httpGet.host") << stringAt(handler, "tcpSocket.host");
        }
        hosts.removeAll(QString());
        return hosts;
    });
    found.names.sort();
    const QString reason = "probe or lifecycle host";
    return found.violation(reason, found.uses() + counted(reason, found.values));
}

Outcome privileged(const Subject &pod)
{
    return among(pod.containers, equals("securityContext.privileged", true))
        .violation("privileged", " must not set securityContext.privileged=true");
}

Outcome procMount(const Subject &pod)
{
    const Offenders found =
        among(pod.containers, otherThan("securityContext.procMount", {"Default"}));
    return found.violation(
        "procMount", " must not set securityContext.procMount to " + listed(found.values));
}

Outcome seLinux(const Subject &pod)
{
    QStringList allowed{"", "container_t", "container_init_t", "container_kvm_t"};
    if (pod.version >= 31)
        allowed += "container_engine_t";
    const Finder type = otherThan("securityContext.seLinuxOptions.type", allowed);
    const Finder user = otherThan("securityContext.seLinuxOptions.user", {""});
    const Finder role = otherThan("securityContext.seLinuxOptions.role", {""});
    QStringList problems;
    if (const Offenders types = inPodOrContainers(pod, type); !types.isEmpty())
        problems += counted("type", types.values);
    if (!inPodOrContainers(pod, user).isEmpty())
        problems += "user may not be set";
    if (!inPodOrContainers(pod, role).isEmpty())
        problems += "role may not be set";
    const auto any = [&](const QJsonObject &part) { return type(part) + user(part) + role(part); };
    return inPodOrContainers(pod, any).violation(
        "seLinuxOptions", " set forbidden securityContext.seLinuxOptions: " + problems.join("; "));
}

Outcome seccompAnnotations(const Subject &pod)
{
    QStringList keys{"seccomp.security.alpha.kubernetes.io/pod"};
    for (const QJsonObject &container : pod.containers)
        keys += "container.seccomp.security.alpha.kubernetes.io/" + stringAt(container, "name");
    QStringList found;
    for (const QString &key : sortedSet(keys)) {
        const QString value = pod.annotations.value(key, "runtime/default");
        if (!isConfinedProfile(value) && value != u"docker/default")
            found += assignment(key, value);
    }
    if (found.isEmpty())
        return {};
    return Violation{"seccompProfile", "forbidden " + counted("annotation", sortedSet(found), {})};
}

Outcome baselineSeccomp(const Subject &pod)
{
    if (pod.version < 19)
        return seccompAnnotations(pod);
    const Offenders found = inPodOrContainers(
        pod, otherThan("securityContext.seccompProfile.type", {"RuntimeDefault", "Localhost"}));
    return found.violation(
        "seccompProfile",
        " must not set securityContext.seccompProfile.type to " + listed(found.values));
}

Outcome sysctls(const Subject &pod)
{
    static const QHash<QString, qint64> allowedSince{
        {"kernel.shm_rmid_forced", 0},
        {"net.ipv4.ip_local_port_range", 0},
        {"net.ipv4.ip_unprivileged_port_start", 0},
        {"net.ipv4.ping_group_range", 0},
        {"net.ipv4.tcp_syncookies", 0},
        {"net.ipv4.ip_local_reserved_ports", 27},
        {"net.ipv4.tcp_fin_timeout", 29},
        {"net.ipv4.tcp_keepalive_intvl", 29},
        {"net.ipv4.tcp_keepalive_probes", 29},
        {"net.ipv4.tcp_keepalive_time", 29},
        {"net.ipv4.tcp_rmem", 32},
        {"net.ipv4.tcp_wmem", 32}};
    QStringList names;
    for (const QJsonObject &sysctl : objectsAt(pod.spec, "securityContext.sysctls")) {
        const QString name = stringAt(sysctl, "name");
        if (!allowedSince.contains(name) || pod.version < allowedSince.value(name))
            names += name;
    }
    return names.isEmpty() ? Outcome() : Violation{"forbidden sysctls", listed(names, {})};
}

Outcome hostProcess(const Subject &pod)
{
    return inPodOrContainers(pod, equals("securityContext.windowsOptions.hostProcess", true))
        .violation("hostProcess", " must not set securityContext.windowsOptions.hostProcess=true");
}

Outcome privilegeEscalation(const Subject &pod)
{
    const auto mayEscalate = [](const QJsonObject &container) {
        return boolAt(container, "securityContext.allowPrivilegeEscalation", true);
    };
    return among(pod.containers, where(mayEscalate))
        .violation(
            "allowPrivilegeEscalation != false",
            " must set securityContext.allowPrivilegeEscalation=false");
}

Outcome restrictedCapabilities(const Subject &pod)
{
    const QString reason = "unrestricted capabilities";
    const auto keepsSome = [](const QJsonObject &container) {
        return !stringsAt(container, "securityContext.capabilities.drop").contains(u"ALL");
    };
    const Outcome kept =
        among(pod.containers, where(keepsSome))
            .violation(reason, R"( must set securityContext.capabilities.drop=["ALL"])");
    const Outcome added = addedCapabilities(pod, reason, {"NET_BIND_SERVICE"});
    if (kept && added)
        return Violation{reason, kept->detail + "; " + added->detail};
    return kept ? kept : added;
}

Outcome volumeTypes(const Subject &pod)
{
    const Offenders found = among(objectsAt(pod.spec, "volumes"), [](QJsonObject volume) {
        for (const char *allowed :
             {"name", "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image",
              "persistentVolumeClaim", "projected", "secret"})
            volume.remove(QLatin1String(allowed));
        return volume.keys();
    });
    if (found.isEmpty())
        return {};
    return Violation{
        "restricted volume types", counted("volume", found.names) + found.uses() +
                                       counted("restricted volume type", found.values)};
}

Outcome runAsNonRoot(const Subject &pod)
{
    const char *const path = "securityContext.runAsNonRoot";
    const QString reason = "runAsNonRoot != true";
    const Outcome disabled =
        inPodOrContainers(pod, equals(path, false))
            .violation(reason, QStringLiteral(" must not set %1=false").arg(path));
    return disabled ? disabled : requireSetting(pod, path, reason, "=true");
}

Outcome runAsUser(const Subject &pod)
{
    return inPodOrContainers(pod, equals("securityContext.runAsUser", 0))
        .violation("runAsUser=0", " must not set runAsUser=0");
}

Outcome restrictedSeccomp(const Subject &pod)
{
    if (Outcome unconfined = baselineSeccomp(pod))
        return unconfined;
    return requireSetting(
        pod, "securityContext.seccompProfile.type", "seccompProfile",
        R"( to "RuntimeDefault" or "Localhost")");
}

struct Control {
    Outcome (*check)(const Subject &) = nullptr;
    Level level = Level::Baseline;
    qint64 since = 0;
    /// The version from which the restricted level has a stricter control in its place.
    std::optional<qint64> replacedSince = {};
};

// Kubernetes exempts Windows pods from three restricted controls. Here all pods run on Linux.
constexpr Control kControls[] = {
    {appArmor},
    {baselineCapabilities, Level::Baseline, 0, 22},
    {hostNamespaces},
    {hostPathVolumes, Level::Baseline, 0, 0},
    {sharedClaims, Level::Baseline},
    {hostPorts},
    {handlerHosts, Level::Baseline, 34},
    {privileged},
    {procMount},
    {seLinux},
    {baselineSeccomp, Level::Baseline, 0, 19},
    {sysctls},
    {hostProcess},
    {privilegeEscalation, Level::Restricted, 8},
    {restrictedCapabilities, Level::Restricted, 22},
    {volumeTypes, Level::Restricted},
    {runAsNonRoot, Level::Restricted},
    {runAsUser, Level::Restricted, 23},
    {restrictedSeccomp, Level::Restricted, 19},
};

} // namespace

QList<Violation> findViolations(Standard standard, const QJsonObject &pod)
{
    if (standard.level == Level::Privileged)
        return {};
    const Subject subject{
        objectAt(pod, "spec"), stringMapAt(pod, "metadata.annotations"), everyContainer(pod),
        standard.version};
    QList<Violation> violations;
    for (const Control &control : kControls) {
        const bool isReplaced = standard.level == Level::Restricted && control.replacedSince &&
                                standard.version >= *control.replacedSince;
        if (standard.level < control.level || standard.version < control.since || isReplaced)
            continue;
        if (const Outcome violation = control.check(subject))
            violations += *violation;
    }
    return violations;
}

QList<QJsonObject> everyContainer(const QJsonObject &pod)
{
    return objectsAt(pod, "spec.initContainers") + objectsAt(pod, "spec.containers") +
           objectsAt(pod, "spec.ephemeralContainers");
}

} // namespace qd::kube::admission::podsecurity
