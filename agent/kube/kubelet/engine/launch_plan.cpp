// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/launch_plan.h"

#include "agent/containers/service/syntax.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/quantity.h"

#include <algorithm>

namespace qd::kube::kubelet {
namespace {

constexpr qsizetype kMaxHostnameLength = 63;

/// In the order of their numbers.
const QStringList &capabilityNames()
{
    static const QStringList names =
        QStringLiteral(
            "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP "
            "LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER "
            "SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE "
            "SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP "
            "MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF "
            "CHECKPOINT_RESTORE")
            .split(u' ');
    return names;
}

QStringList plannedCapabilities(const QJsonObject &security, quint64 available)
{
    const auto listed = [&security](std::string_view path) {
        QStringList names;
        for (const QString &name : stringsAt(security, path))
            names += name.toUpper().remove(QStringLiteral("CAP_"));
        return names;
    };
    const QStringList added = listed("capabilities.add");
    const QStringList dropped = listed("capabilities.drop");
    const QStringList defaults = nativeruntime::defaultCapabilities();
    QStringList granted;
    for (qsizetype i = 0; i < capabilityNames().size(); ++i) {
        const QString &name = capabilityNames()[i];
        const bool isInBase = !dropped.contains(u"ALL") &&
                              (added.contains(u"ALL") || defaults.contains("CAP_" + name));
        const bool isWanted = (isInBase || added.contains(name)) && !dropped.contains(name);
        if ((isWanted || boolAt(security, "privileged")) && (available >> i & 1) != 0)
            granted += "CAP_" + name;
    }
    return granted;
}

/// The container's settings over the pod's.
QJsonObject effectiveSecurity(const QJsonObject &pod, const QJsonObject &container)
{
    QJsonObject security = objectAt(pod, "spec.securityContext");
    const QJsonObject own = objectAt(container, "securityContext");
    for (auto field = own.begin(); field != own.end(); ++field)
        security.insert(field.key(), field.value());
    return security;
}

Result<QString>
plannedUser(const QJsonObject &security, const QString &imageUser, const QString &subject)
{
    const bool isGiven = security.contains(u"runAsUser");
    QString user = isGiven ? QString::number(integerAt(security, "runAsUser")) : imageUser;
    const QString name = user.section(u':', 0, 0);
    if (boolAt(security, "runAsNonRoot")) {
        if (!std::ranges::all_of(name, [](QChar c) { return c >= u'0' && c <= u'9'; }))
            return fail(
                code::denied, QStringLiteral("container has runAsNonRoot and image has non-numeric "
                                             "user (%1), cannot verify user is non-root ")
                                      .arg(name) +
                                  subject);
        if (name.toLongLong() == 0)
            return fail(
                code::denied, (isGiven ? "container's runAsUser breaks non-root policy "
                                       : "container has runAsNonRoot and image will run as root ") +
                                  subject);
    }
    if (security.contains(u"runAsGroup"))
        user = name + u':' + QString::number(integerAt(security, "runAsGroup"));
    return user;
}

void applySecurity(
    nativeruntime::Launch &launch, const QJsonObject &security, const NodeFacts &node)
{
    launch.privileged = boolAt(security, "privileged");
    launch.unconfined =
        launch.privileged || stringAt(security, "seccompProfile.type") == u"Unconfined";
    launch.readOnlyRoot = boolAt(security, "readOnlyRootFilesystem");
    launch.process.capabilities = plannedCapabilities(security, node.capabilities);
    launch.process.noNewPrivileges = !boolAt(security, "allowPrivilegeEscalation", true);
    if (security.contains(u"fsGroup"))
        launch.process.groups += integerAt(security, "fsGroup");
    for (const auto &group : arrayAt(security, "supplementalGroups"))
        launch.process.groups += group.toInteger();
}

/// Under memory pressure, the kernel first kills the containers that have requested least.
int oomScoreOf(const QJsonObject &pod, const QJsonObject &container, const NodeFacts &node)
{
    constexpr qint64 kMaxScore = 1000;
    const QString qos = qosClass(pod);
    if (qos != u"Burstable")
        return qos == u"Guaranteed" ? 0 : int(kMaxScore);
    const qint64 share = unitsOf(valueAt(container, "resources.requests.memory")) /
                         std::max<qint64>(node.memoryBytes / kMaxScore, 1);
    return int(std::clamp<qint64>(kMaxScore - share, 3, kMaxScore - 1));
}

Result<QList<VolumeMount>>
plannedMounts(const QJsonObject &pod, const QJsonObject &container, const Variables &variables)
{
    const QList<QJsonObject> volumes = objectsAt(pod, "spec.volumes");
    const QStringList shared = stringsAt(composepod::optionsOf(pod), composepod::kSharedMounts);
    QList<VolumeMount> mounts;
    for (const QJsonObject &mount : objectsAt(container, "volumeMounts")) {
        const auto volume = std::ranges::find_if(volumes, [&mount](const QJsonObject &one) {
            return one.value(u"name") == mount.value(u"name");
        });
        if (volume == volumes.end())
            return fail(
                code::notFound,
                QStringLiteral("cannot find volume \"%1\" to mount into container \"%2\"")
                    .arg(stringAt(mount, "name"), stringAt(container, "name")));
        const auto target = containers::parsePath(u'/' + stringAt(mount, "mountPath"), "mountPath");
        QD_TRY(target);
        const QString expression = stringAt(mount, "subPathExpr");
        const QString subPath = expression.isEmpty() ? stringAt(mount, "subPath")
                                                     : expandVariables(expression, variables);
        if ((!subPath.isEmpty() || !expression.isEmpty()) &&
            (!isContainedPath(subPath) || subPath.size() > containers::kMaxPathLength))
            return fail(
                code::badInput,
                QStringLiteral(
                    "the subPath of volumeMount \"%1\" must be a relative path without '..'")
                    .arg(stringAt(mount, "name")));
        const bool sharesMounts =
            (stringAt(mount, "mountPropagation") == u"Bidirectional" &&
             boolAt(container, "securityContext.privileged")) ||
            (volume->contains(u"hostPath") && shared.contains(stringAt(mount, "name")));
        mounts.append(
            {*volume, subPath, *target,
             boolAt(mount, "readOnly") || isProjected(*volume) ||
                 boolAt(*volume, "persistentVolumeClaim.readOnly") ||
                 boolAt(*volume, "nfs.readOnly") || boolAt(*volume, "csi.readOnly"),
             stringAt(mount, "mountPropagation") == u"HostToContainer", sharesMounts});
    }
    return mounts;
}

struct Resolver {
    QStringList servers;
    QStringList searches;
    QStringList options;
};

Resolver parseResolver(const QByteArray &text)
{
    Resolver resolver;
    for (const QString &line : QString::fromUtf8(text).split(u'\n')) {
        const QStringList words = line.simplified().split(u' ');
        if (words.first() == u"nameserver")
            resolver.servers += words.mid(1, 1);
        else if (words.first() == u"search")
            resolver.searches = words.mid(1);
        else if (words.first() == u"options")
            resolver.options += words.mid(1);
    }
    resolver.searches.removeAll(u".");
    return resolver;
}

/// Keeps a user's text on its line of a configuration file.
QString asWord(const QString &text)
{
    return text.simplified().remove(u' ');
}

QString podResolvConf(const QJsonObject &pod, const NodeFacts &node)
{
    const QString policy = stringAt(pod, "spec.dnsPolicy");
    Resolver resolver = policy == u"None" ? Resolver() : parseResolver(node.resolvConf);
    QStringList searches = stringsAt(pod, "spec.dnsConfig.searches");
    if (!composepod::serviceOf(pod).isEmpty() && !searches.isEmpty()) {
        resolver.searches.clear(); // dns_search replaces them, and "." stands for none
        searches.removeAll(u".");
    }
    if (policy == u"ClusterFirstWithHostNet" ||
        (policy != u"None" && policy != u"Default" && !boolAt(pod, "spec.hostNetwork"))) {
        const QString services = "svc." + kClusterDomain;
        const QStringList own{
            stringAt(pod, "metadata.namespace") + u'.' + services, services, kClusterDomain};
        resolver = {{dnsAddress(node.serviceRange)}, own + resolver.searches, {"ndots:5"}};
        // The node's search domains must not capture outside names. The cluster's DNS completes
        // its own names for a Compose service, if it can tell the pod by its address.
        if (!composepod::serviceOf(pod).isEmpty() && !boolAt(pod, "spec.hostNetwork"))
            resolver.options = QStringList{"ndots:1"};
    }
    resolver.servers += stringsAt(pod, "spec.dnsConfig.nameservers");
    resolver.searches += searches;
    for (const QJsonObject &option : objectsAt(pod, "spec.dnsConfig.options")) {
        const QString name = stringAt(option, "name");
        const QString value = stringAt(option, "value");
        resolver.options.removeIf(
            [&name](const QString &old) { return old.section(u':', 0, 0) == name; });
        resolver.options += value.isEmpty() ? name : name + u':' + value;
    }
    for (QStringList *words : {&resolver.servers, &resolver.searches, &resolver.options}) {
        std::ranges::transform(*words, words->begin(), asWord);
        words->removeDuplicates();
    }
    QString text =
        resolver.searches.isEmpty() ? QString() : "search " + resolver.searches.join(u' ') + u'\n';
    for (const QString &server : std::as_const(resolver.servers))
        text += "nameserver " + server + u'\n';
    return resolver.options.isEmpty() ? text
                                      : text + "options " + resolver.options.join(u' ') + u'\n';
}

QString podHostname(const QJsonObject &pod)
{
    QString name = stringAt(pod, "spec.hostname");
    if (name.isEmpty())
        name = stringAt(pod, "metadata.name").left(kMaxHostnameLength);
    while (name.endsWith(u'-') || name.endsWith(u'.'))
        name.chop(1);
    return asWord(name);
}

} // namespace

nativeruntime::SandboxSpec planPodSandbox(const QJsonObject &pod, const NodeFacts &node)
{
    nativeruntime::SandboxSpec spec{"host", node.hostname};
    spec.resolvConf = podResolvConf(pod, node);
    spec.hostsHeader = QStringLiteral("# Kubernetes-managed hosts file%1.\n")
                           .arg(boolAt(pod, "spec.hostNetwork") ? " (host network)" : "");
    for (const QJsonObject &alias : objectsAt(pod, "spec.hostAliases")) {
        QStringList words = QStringList{stringAt(alias, "ip")} + stringsAt(alias, "hostnames");
        std::ranges::transform(words, words.begin(), asWord);
        spec.extraHosts += words.join(u'\t') + u'\n';
    }
    for (const QString &name : stringsAt(composepod::optionsOf(pod), "gatewayNames"))
        spec.extraHosts += node.address + u'\t' + asWord(name) + u'\n';
    if (boolAt(pod, "spec.hostNetwork"))
        return spec;
    spec.network = QStringLiteral("bridge");
    spec.hostname = podHostname(pod);
    if (const QString subdomain = asWord(stringAt(pod, "spec.subdomain")); !subdomain.isEmpty())
        spec.fullName =
            QStringLiteral("%1.%2.%3.svc.%4")
                .arg(spec.hostname, subdomain, stringAt(pod, "metadata.namespace"), kClusterDomain);
    if (boolAt(pod, "spec.setHostnameAsFQDN") && !spec.fullName.isEmpty())
        std::swap(spec.hostname, spec.fullName);
    if (spec.fullName.isEmpty())
        spec.fullName = asWord(stringAt(composepod::optionsOf(pod), "fullName"));
    if (const QString whole = stringAt(composepod::optionsOf(pod), "hostname");
        matchesWhole(whole, R"([\w.-]{1,64})")) {
        spec.hostname = whole;
        spec.fullName = whole + u'\t' + whole.section(u'.', 0, 0);
    }
    for (const QJsonObject &container : allContainers(pod)) {
        for (const QJsonObject &port : objectsAt(container, "ports")) {
            if (integerAt(port, "hostPort") > 0)
                spec.ports += QStringLiteral("%1:%2:%3/%4")
                                  .arg(
                                      port.value(u"hostIP").toString("0.0.0.0"),
                                      QString::number(integerAt(port, "hostPort")),
                                      QString::number(integerAt(port, "containerPort")),
                                      port.value(u"protocol").toString("TCP").toLower());
        }
    }
    spec.ports.removeDuplicates();
    return spec;
}

Result<ContainerPlan> planContainer(
    const PodInputs &inputs, const QJsonObject &container, const QJsonObject &image,
    const NodeFacts &node)
{
    QD_TRY_ASSIGN(variables, containerVariables(inputs, container));
    const QJsonObject security = effectiveSecurity(inputs.pod, container);
    const QString namedUser = annotationOf(inputs.pod, "quarterdeck/user");
    const auto user = plannedUser(
        security, namedUser.isEmpty() ? stringAt(image, "User") : namedUser,
        QStringLiteral("(pod: \"%1\", container: %2)")
            .arg(describePod(inputs.pod), stringAt(container, "name")));
    QD_TRY(user);
    qsizetype size = 0;
    const auto expanded = [&](std::string_view field) {
        QStringList words = stringsAt(container, field);
        for (qsizetype i = 0; i < words.size() && size <= kMaxEnvironmentBytes; ++i) {
            words[i] = expandVariables(words[i], *variables);
            size += words[i].size();
        }
        return words;
    };
    api::ContainerRun request;
    request.image = stringAt(container, "image");
    request.command = expanded("args");
    if (const QStringList command = expanded("command"); !command.isEmpty())
        request.entrypoint = command;
    if (size > kMaxEnvironmentBytes)
        return fail(code::limit, "the command is larger than 2 MiB");
    for (auto variable = variables->begin(); variable != variables->end(); ++variable)
        request.environment += variable.key() + u'=' + variable.value();
    request.environment.sort();
    if (boolAt(container, "tty"))
        request.environment.prepend("TERM=xterm");
    request.user = *user;
    request.workingDirectory = stringAt(container, "workingDir");
    request.memoryBytes = unitsOf(valueAt(container, "resources.limits.memory"));
    if (const qint64 cpu = milliOf(valueAt(container, "resources.limits.cpu")); cpu > 0)
        request.cpuMillicores = std::clamp<qint64>(
            cpu, nativeruntime::kMinCpuMillicores, std::numeric_limits<qint32>::max());
    auto launch =
        nativeruntime::planLaunch(request, image, planPodSandbox(inputs.pod, node).hostname);
    const auto mounts = plannedMounts(inputs.pod, container, *variables);
    if (!launch || !mounts)
        return fail(launch ? mounts.error() : launch.error());
    applySecurity(*launch, security, node);
    const QString prefix = "container.apparmor.security.beta.kubernetes.io/";
    if (stringAt(security, "appArmorProfile.type") == u"Unconfined" ||
        annotationOf(inputs.pod, prefix + stringAt(container, "name")) == u"unconfined")
        launch->appArmorProfile = nativeruntime::kNoAppArmor;
    launch->process.oomScoreAdjust = oomScoreOf(inputs.pod, container, node);
    launch->slice = podSlice(stringAt(inputs.pod, "metadata.uid"));
    launch->cpuWeight = cpuWeightFor(milliOf(valueAt(container, "resources.requests.cpu")));
    launch->sysctls = planSysctls(inputs.pod).settings;
    launch->input = boolAt(container, "stdin");
    launch->inputOnce = boolAt(container, "stdinOnce");
    launch->terminal = boolAt(container, "tty");
    return ContainerPlan{*launch, *mounts};
}

bool requiresNonRoot(const QJsonObject &pod, const QJsonObject &container)
{
    return boolAt(effectiveSecurity(pod, container), "runAsNonRoot");
}

QString podSlice(const QString &uid)
{
    return "kubepods-pod" + QString(uid).replace(u'-', u'_') + ".slice";
}

int cpuWeightFor(qint64 millicores)
{
    constexpr qint64 kMillicoresPerWeight = 10;
    constexpr qint64 kMaxWeight = 10'000;
    return int(std::clamp<qint64>(millicores / kMillicoresPerWeight, 1, kMaxWeight));
}

SysctlPlan planSysctls(const QJsonObject &pod)
{
    SysctlPlan plan;
    for (const QJsonObject &sysctl : objectsAt(pod, "spec.securityContext.sysctls")) {
        const QString name = stringAt(sysctl, "name").replace(u'/', u'.');
        // Many other names below net belong to the node, and would keep the pod from starting.
        const bool isNetwork = matchesWhole(
            name,
            R"(net\.(core\.somaxconn|ipv[46]\.conf(\.[\w-]+){2}|ipv4\.(ping_group_range|)"
            R"(ip_(forward|local_port_range|local_reserved_ports|unprivileged_port_start)|)"
            R"(tcp_(keepalive_(time|intvl|probes)|syncookies|fin_timeout|[rw]mem|tw_reuse))))");
        const bool isIpc = matchesWhole(name, R"((kernel\.(sem|shm\w+|msg\w+)|fs\.mqueue\.\w+))");
        if ((isNetwork && !boolAt(pod, "spec.hostNetwork")) ||
            (isIpc && !boolAt(pod, "spec.hostIPC")))
            plan.settings += name + u'=' + stringAt(sysctl, "value");
        else
            plan.ignored += name;
    }
    return plan;
}

} // namespace qd::kube::kubelet
