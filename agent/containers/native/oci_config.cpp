// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/oci_config.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QSysInfo>
#include <algorithm>
#include <cerrno>
#include <sched.h>

namespace qd::nativeruntime {
namespace {

constexpr qint64 kCpuPeriodUs = 100'000;

QJsonArray wordArray(const char *words)
{
    return QJsonArray::fromStringList(QString::fromLatin1(words).split(u' '));
}

QJsonObject kernelMount(const char *target, const char *type, const char *options)
{
    return {
        {"destination", target}, {"type", type}, {"source", type}, {"options", wordArray(options)}};
}

QJsonArray ociMounts(const Launch &launch, const SandboxAccess &sandbox)
{
    QJsonArray mounts{
        kernelMount("/proc", "proc", "nosuid noexec nodev"),
        kernelMount("/dev", "tmpfs", "nosuid strictatime mode=755 size=65536k"),
        kernelMount(
            "/dev/pts", "devpts", "nosuid noexec newinstance ptmxmode=0666 mode=0620 gid=5"),
        kernelMount("/dev/shm", "tmpfs", "nosuid noexec nodev mode=1777 size=65536k"),
        kernelMount("/dev/mqueue", "mqueue", "nosuid noexec nodev"),
        kernelMount(
            "/sys", "sysfs", launch.privileged ? "nosuid noexec nodev" : "nosuid noexec nodev ro"),
        kernelMount(
            "/sys/fs/cgroup", "cgroup",
            launch.privileged ? "nosuid noexec nodev relatime"
                              : "nosuid noexec nodev relatime ro")};
    QList<Mount> binds = launch.mounts;
    for (const Mount &file : sandbox.files) {
        const auto hasSameTarget = [&file](const Mount &one) { return one.target == file.target; };
        if (std::ranges::none_of(launch.mounts, hasSameTarget))
            binds.append({file.source, file.target, launch.readOnlyRoot});
    }
    for (const Mount &bind : std::as_const(binds)) {
        // "rro" makes the mounts below the source read-only too.
        const QByteArray options = QByteArray(
                                       bind.sharesMounts     ? "rbind rshared"
                                       : bind.receivesMounts ? "rbind rslave"
                                                             : "rbind rprivate") +
                                   (bind.readOnly ? " ro rro" : "");
        mounts.append(QJsonObject{
            {"destination", bind.target},
            {"type", "bind"},
            {"source", bind.source},
            {"options", wordArray(options.constData())}});
    }
    return mounts;
}

QJsonArray ociNamespaces(const SandboxAccess &sandbox)
{
    QJsonArray namespaces;
    const auto add = [&namespaces](const char *type, const QString &path = {}) {
        QJsonObject entry{{"type", type}};
        if (!path.isEmpty())
            entry.insert(u"path", path);
        namespaces.append(entry);
    };
    add("mount");
    if (!sandbox.usesHostPids)
        add("pid", sandbox.pidNamespacePath);
    if (!sandbox.usesHostIpc)
        add("ipc", sandbox.ipcNamespacePath);
    add("uts");
    add("cgroup");
    if (!sandbox.usesHostNetwork)
        add("network", sandbox.namespacePath);
    return namespaces;
}

QJsonObject ociResources(const Limits &limits, bool allowsAllDevices, bool canLimitSwap)
{
    // runc adds the rules for /dev/null, /dev/tty and the other standard devices.
    const QJsonObject allDevices{{"allow", allowsAllDevices}, {"access", "rwm"}};
    QJsonObject resources{{"devices", QJsonArray{allDevices}}};
    if (limits.memoryBytes > 0) {
        QJsonObject memory{{"limit", limits.memoryBytes}, {"swappiness", 0}};
        if (canLimitSwap) // the limit of memory and swap together
            memory.insert(u"swap", limits.memoryBytes);
        resources.insert(u"memory", memory);
    }
    if (limits.cpuMillicores > 0) {
        const qint64 quotaUs = limits.cpuMillicores * (kCpuPeriodUs / 1000);
        resources.insert(u"cpu", QJsonObject{{"quota", quotaUs}, {"period", kCpuPeriodUs}});
    }
    if (limits.maxProcesses > 0)
        resources.insert(u"pids", QJsonObject{{"limit", limits.maxProcesses}});
    return resources;
}

/// A deny list of the system calls that reach beyond a container without needing a capability.
/// runc compiles the filter at each start, and an allow list would take ten times as long.
/// The same capabilities open a call as in Docker's default profile.
QJsonObject ociSeccomp(const QStringList &capabilities)
{
    const auto deny = [](const QString &names, int error) {
        return QJsonObject{
            {"names", QJsonArray::fromStringList(names.split(u' '))},
            {"action", "SCMP_ACT_ERRNO"},
            {"errnoRet", error}};
    };
    const bool isAdmin = capabilities.contains(u"CAP_SYS_ADMIN");
    QString denied = QStringLiteral("add_key keyctl request_key uselib userfaultfd");
    if (!capabilities.contains(u"CAP_DAC_READ_SEARCH"))
        denied += " open_by_handle_at";
    if (!isAdmin && !capabilities.contains(u"CAP_BPF"))
        denied += " bpf";
    if (!isAdmin && !capabilities.contains(u"CAP_PERFMON"))
        denied += " perf_event_open";
    if (!isAdmin && !capabilities.contains(u"CAP_SYSLOG"))
        denied += " syslog";
    QJsonArray rules{deny(denied, EPERM), deny("io_uring_setup", ENOSYS)};
    if (!isAdmin) {
        QJsonObject newUserNamespace = deny("clone", EPERM);
        const QJsonObject hasFlag{
            {"index", 0},
            {"value", CLONE_NEWUSER},
            {"valueTwo", CLONE_NEWUSER},
            {"op", "SCMP_CMP_MASKED_EQ"}};
        newUserNamespace.insert(u"args", QJsonArray{hasFlag});
        // A filter cannot read the flags of clone3. Programs fall back on ENOSYS.
        rules << deny("setns unshare", EPERM) << deny("clone3", ENOSYS) << newUserNamespace;
    }
    QJsonObject seccomp{{"defaultAction", "SCMP_ACT_ALLOW"}, {"syscalls", rules}};
    // Without an entry, a program of the 32-bit architecture would be killed.
    if (QSysInfo::buildCpuArchitecture() == u"x86_64")
        seccomp.insert(u"architectures", wordArray("SCMP_ARCH_X86_64 SCMP_ARCH_X86"));
    else if (QSysInfo::buildCpuArchitecture() == u"arm64")
        seccomp.insert(u"architectures", wordArray("SCMP_ARCH_AARCH64 SCMP_ARCH_ARM"));
    return seccomp;
}

} // namespace

QJsonObject ociProcess(const Process &process, const Credentials &user)
{
    QJsonArray groups;
    for (const qint64 group : user.groups + process.groups) {
        if (!groups.contains(group))
            groups.append(group);
    }
    const QJsonArray capabilities = QJsonArray::fromStringList(process.capabilities);
    QJsonObject sets{{"bounding", capabilities}};
    // For other users, exec keeps only the program's file capabilities. With no_new_privs, those
    // must have been permitted before.
    if (user.uid == 0 || process.noNewPrivileges) {
        sets.insert(u"effective", capabilities);
        sets.insert(u"permitted", capabilities);
    }
    const QStringList environment =
        mergeEnvironment({QStringLiteral("HOME=") + user.home}, process.environment);
    QJsonObject described{
        {"args", QJsonArray::fromStringList(process.arguments)},
        {"env", QJsonArray::fromStringList(environment)},
        {"cwd", process.workingDirectory},
        {"user", QJsonObject{{"uid", user.uid}, {"gid", user.gid}, {"additionalGids", groups}}},
        {"capabilities", sets},
        {"noNewPrivileges", process.noNewPrivileges},
        {"oomScoreAdj", process.oomScoreAdjust}};
    for (const Ulimit &limit : process.ulimits) {
        const QJsonObject entry{{"type", limit.type}, {"soft", limit.soft}, {"hard", limit.hard}};
        described.insert(u"rlimits", described.value(u"rlimits").toArray() << entry);
    }
    return described;
}

QByteArray ociText(const QJsonObject &object)
{
    // QJsonValue cannot hold RLIM_INFINITY. Within a string, the quotes would be escaped.
    QByteArray text = QJsonDocument(object).toJson(QJsonDocument::Compact);
    for (const QByteArray key : {"\"soft\":", "\"hard\":"})
        text.replace(QByteArray(key + "-1"), QByteArray(key + "18446744073709551615"));
    return text;
}

QJsonObject ociConfig(
    const Launch &launch, const Credentials &user, const SandboxAccess &sandbox,
    const QString &cgroup, const NodeFeatures &node)
{
    QJsonObject platform{
        {"namespaces", ociNamespaces(sandbox)},
        {"cgroupsPath", cgroup}, // relative: below the unit's cgroup
        {"resources", ociResources(launch.limits, launch.privileged, node.canLimitSwap)},
        {"seccomp", ociSeccomp(launch.process.capabilities)},
        {"maskedPaths",
         wordArray("/proc/acpi /proc/asound /proc/kcore /proc/keys /proc/latency_stats "
                   "/proc/sched_debug /proc/scsi /proc/timer_list /proc/timer_stats "
                   "/sys/devices/virtual/powercap /sys/firmware")},
        {"readonlyPaths", wordArray("/proc/bus /proc/fs /proc/irq /proc/sys /proc/sysrq-trigger")}};
    if (launch.unconfined)
        platform.remove(u"seccomp");
    if (launch.privileged) {
        platform.remove(u"maskedPaths");
        platform.remove(u"readonlyPaths");
        platform.insert(u"devices", node.devices);
    }
    if (std::ranges::any_of(launch.mounts, &Mount::sharesMounts))
        platform.insert(u"rootfsPropagation", "rshared");
    QJsonObject sysctls;
    if (!sandbox.usesHostNetwork) // as in Docker, any user may bind low ports and send pings
        sysctls = {
            {"net.ipv4.ip_unprivileged_port_start", "0"},
            {"net.ipv4.ping_group_range",
             QString("0 %1").arg(std::min<quint32>(node.groupCount - 1, INT32_MAX))}};
    for (const QString &sysctl : launch.sysctls)
        sysctls.insert(sysctl.section(u'=', 0, 0), sysctl.section(u'=', 1));
    if (!sysctls.isEmpty())
        platform.insert(u"sysctl", sysctls);
    QJsonObject process = ociProcess(launch.process, user);
    if (launch.terminal)
        process.insert(u"terminal", true);
    QJsonObject config{
        {"ociVersion", "1.0.2"},
        {"root", QJsonObject{{"path", "rootfs"}, {"readonly", launch.readOnlyRoot}}},
        {"hostname", sandbox.hostname},
        {"process", process},
        {"mounts", ociMounts(launch, sandbox)},
        {"linux", platform}};
    if (!sandbox.readyHook.isEmpty()) {
        const QJsonObject hook{
            {"path", sandbox.readyHook.first()},
            {"args", QJsonArray::fromStringList(sandbox.readyHook)}};
        config.insert(u"hooks", QJsonObject{{"createRuntime", QJsonArray{hook}}});
    }
    addHardware(config, launch.hardware);
    return config;
}

} // namespace qd::nativeruntime
