// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/oci_config.h"

#include "agent/containers/native/monitor/id_mapping.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QSysInfo>
#include <algorithm>
#include <cerrno>
#include <sched.h>
#include <sys/personality.h>
#include <sys/socket.h>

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
        // "rro" covers the mounts below the source too. For a user namespace, the monitor sets it.
        const QByteArray options = QByteArray(
                                       bind.sharesMounts     ? "rbind rshared"
                                       : bind.receivesMounts ? "rbind rslave"
                                                             : "rbind rprivate") +
                                   (bind.readOnly && !sandbox.users ? " ro rro" : "");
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
    if (sandbox.users)
        add("user", sandbox.users->path);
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

/// For x86 and Arm, with 32 and 64 bits. runc skips a name that its libseccomp does not know.
constexpr const char *kUnprivilegedCalls =
    "_llseek _newselect accept accept4 access adjtimex alarm arch_prctl arm_fadvise64_64 "
    "arm_sync_file_range bind breakpoint brk cacheflush cachestat capget capset chdir chmod chown "
    "chown32 clock_adjtime clock_adjtime64 clock_getres clock_getres_time64 clock_gettime "
    "clock_gettime64 clock_nanosleep clock_nanosleep_time64 close close_range connect "
    "copy_file_range creat dup dup2 dup3 epoll_create epoll_create1 epoll_ctl epoll_pwait "
    "epoll_pwait2 epoll_wait eventfd eventfd2 execve execveat exit exit_group faccessat faccessat2 "
    "fadvise64 fadvise64_64 fallocate fanotify_mark fchdir fchmod fchmodat fchmodat2 fchown "
    "fchown32 fchownat fcntl fcntl64 fdatasync fgetxattr flistxattr flock fork fremovexattr "
    "fsetxattr fstat fstat64 fstatat64 fstatfs fstatfs64 fsync ftruncate ftruncate64 futex "
    "futex_requeue futex_time64 futex_wait futex_waitv futex_wake futimesat get_robust_list "
    "get_thread_area getcpu getcwd getdents getdents64 getegid getegid32 geteuid geteuid32 getgid "
    "getgid32 getgroups getgroups32 getitimer getpeername getpgid getpgrp getpid getppid "
    "getpriority getrandom getresgid getresgid32 getresuid getresuid32 getrlimit getrusage getsid "
    "getsockname getsockopt gettid gettimeofday getuid getuid32 getxattr getxattrat "
    "inotify_add_watch inotify_init inotify_init1 inotify_rm_watch io_cancel io_destroy "
    "io_getevents io_pgetevents io_pgetevents_time64 io_setup io_submit ioctl ioprio_get "
    "ioprio_set ipc kill landlock_add_rule landlock_create_ruleset landlock_restrict_self lchown "
    "lchown32 lgetxattr link linkat listen listmount listxattr listxattrat llistxattr lremovexattr "
    "lseek lsetxattr lstat lstat64 madvise map_shadow_stack membarrier memfd_create memfd_secret "
    "mincore mkdir mkdirat mknod mknodat mlock mlock2 mlockall mmap mmap2 modify_ldt mprotect "
    "mq_getsetattr mq_notify mq_open mq_timedreceive mq_timedreceive_time64 mq_timedsend "
    "mq_timedsend_time64 mq_unlink mremap mseal msgctl msgget msgrcv msgsnd msync munlock "
    "munlockall munmap name_to_handle_at nanosleep newfstatat open openat openat2 pause pidfd_open "
    "pidfd_send_signal pipe pipe2 pkey_alloc pkey_free pkey_mprotect poll ppoll ppoll_time64 prctl "
    "pread64 preadv preadv2 prlimit64 process_mrelease process_vm_readv process_vm_writev pselect6 "
    "pselect6_time64 ptrace pwrite64 pwritev pwritev2 read readahead readlink readlinkat readv "
    "recv recvfrom recvmmsg recvmmsg_time64 recvmsg remap_file_pages removexattr removexattrat "
    "rename renameat renameat2 restart_syscall rmdir rseq rt_sigaction rt_sigpending "
    "rt_sigprocmask rt_sigqueueinfo rt_sigreturn rt_sigsuspend rt_sigtimedwait "
    "rt_sigtimedwait_time64 rt_tgsigqueueinfo sched_get_priority_max sched_get_priority_min "
    "sched_getaffinity sched_getattr sched_getparam sched_getscheduler sched_rr_get_interval "
    "sched_rr_get_interval_time64 sched_setaffinity sched_setattr sched_setparam "
    "sched_setscheduler sched_yield seccomp select semctl semget semop semtimedop "
    "semtimedop_time64 send sendfile sendfile64 sendmmsg sendmsg sendto set_robust_list "
    "set_thread_area set_tid_address set_tls setfsgid setfsgid32 setfsuid setfsuid32 setgid "
    "setgid32 setgroups setgroups32 setitimer setpgid setpriority setregid setregid32 setresgid "
    "setresgid32 setresuid setresuid32 setreuid setreuid32 setrlimit setsid setsockopt setuid "
    "setuid32 setxattr setxattrat shmat shmctl shmdt shmget shutdown sigaltstack signalfd "
    "signalfd4 sigprocmask sigreturn socketcall socketpair splice stat stat64 statfs statfs64 "
    "statmount statx symlink symlinkat sync sync_file_range sync_file_range2 syncfs sysinfo tee "
    "tgkill time timer_create timer_delete timer_getoverrun timer_gettime timer_gettime64 "
    "timer_settime timer_settime64 timerfd_create timerfd_gettime timerfd_gettime64 "
    "timerfd_settime timerfd_settime64 times tkill truncate truncate64 ugetrlimit umask uname "
    "unlink unlinkat uretprobe utime utimensat utimensat_time64 utimes vfork vmsplice wait4 waitid "
    "waitpid write writev";

constexpr std::pair<const char *, const char *> kCallsByCapability[] = {
    {"CAP_BPF", "bpf"},
    {"CAP_DAC_READ_SEARCH", "open_by_handle_at"},
    {"CAP_PERFMON", "perf_event_open"},
    {"CAP_SYSLOG", "syslog"},
    {"CAP_SYS_ADMIN", "bpf clone clone3 fanotify_init fsconfig fsmount fsopen fspick "
                      "lookup_dcookie lsm_get_self_attr lsm_list_modules lsm_set_self_attr mount "
                      "mount_setattr move_mount open_tree perf_event_open quotactl quotactl_fd "
                      "setdomainname sethostname setns syslog umount umount2 unshare"},
    {"CAP_SYS_BOOT", "reboot"},
    {"CAP_SYS_CHROOT", "chroot"},
    {"CAP_SYS_MODULE", "delete_module finit_module init_module"},
    {"CAP_SYS_NICE", "get_mempolicy mbind set_mempolicy set_mempolicy_home_node"},
    {"CAP_SYS_PACCT", "acct"},
    {"CAP_SYS_PTRACE", "kcmp pidfd_getfd process_madvise"},
    {"CAP_SYS_RAWIO", "ioperm iopl"},
    {"CAP_SYS_TIME", "clock_settime clock_settime64 settimeofday stime"},
    {"CAP_SYS_TTY_CONFIG", "vhangup"}};

QJsonObject allowCalls(const char *names)
{
    return {{"names", wordArray(names)}, {"action", "SCMP_ACT_ALLOW"}};
}

QJsonObject allowFirstArgument(const char *name, const char *comparison, qint64 value)
{
    QJsonObject rule = allowCalls(name);
    const QJsonObject condition{{"index", 0}, {"op", comparison}, {"value", value}};
    rule.insert(u"args", QJsonArray{condition});
    return rule;
}

/// No more than Docker's default profile allows with these capabilities.
QJsonArray allowedSystemCalls(const QStringList &capabilities)
{
    QJsonArray rules{allowCalls(kUnprivilegedCalls)};
    for (const auto &[capability, names] : kCallsByCapability) {
        if (capabilities.contains(QLatin1String(capability)))
            rules << allowCalls(names);
    }
    // All but AF_ALG and AF_VSOCK. No range is open-ended: the filter compares 64 bits, of which
    // the kernel uses 32.
    rules << allowFirstArgument("socket", "SCMP_CMP_LT", AF_ALG);
    for (const int family : {AF_NFC, AF_KCM, AF_QIPCRTR, AF_SMC, AF_XDP, AF_MCTP})
        rules << allowFirstArgument("socket", "SCMP_CMP_EQ", family);
    rules << allowFirstArgument("personality", "SCMP_CMP_EQ", UINT32_MAX); // only reads it
    for (const int persona : {PER_LINUX, PER_LINUX32})
        rules << allowFirstArgument("personality", "SCMP_CMP_EQ", persona)
              << allowFirstArgument("personality", "SCMP_CMP_EQ", persona | UNAME26);
    if (capabilities.contains(u"CAP_SYS_ADMIN"))
        return rules;
    constexpr int kNewNamespaces = CLONE_NEWCGROUP | CLONE_NEWIPC | CLONE_NEWNET | CLONE_NEWNS |
                                   CLONE_NEWPID | CLONE_NEWUSER | CLONE_NEWUTS;
    rules << allowFirstArgument("clone", "SCMP_CMP_MASKED_EQ", kNewNamespaces); // none is set
    // A filter cannot read the flags of clone3. Programs fall back on ENOSYS.
    return rules << QJsonObject{
               {"names", QJsonArray{"clone3"}}, {"action", "SCMP_ACT_ERRNO"}, {"errnoRet", ENOSYS}};
}

QJsonObject ociSeccomp(const Launch &launch)
{
    const QStringList &granted = launch.process.capabilities;
    QJsonObject seccomp{
        {"defaultAction", "SCMP_ACT_ERRNO"}, {"syscalls", allowedSystemCalls(granted)}};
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
    QJsonArray masked =
        wordArray("/proc/acpi /proc/asound /proc/kcore /proc/keys /proc/latency_stats "
                  "/proc/sched_debug /proc/scsi /proc/timer_list /proc/timer_stats "
                  "/sys/devices/virtual/powercap /sys/firmware /proc/interrupts");
    for (int cpu = 0; cpu < node.cpuCount; ++cpu)
        masked << QStringLiteral("/sys/devices/system/cpu/cpu%1/thermal_throttle").arg(cpu);
    QJsonObject platform{
        {"namespaces", ociNamespaces(sandbox)},
        {"cgroupsPath", cgroup}, // relative: below the unit's cgroup
        {"resources", ociResources(launch.limits, launch.privileged, node.canLimitSwap)},
        {"seccomp", ociSeccomp(launch)},
        {"maskedPaths", masked},
        {"readonlyPaths", wordArray("/proc/bus /proc/fs /proc/irq /proc/sys /proc/sysrq-trigger")}};
    if (launch.unconfined)
        platform.remove(u"seccomp");
    if (!launch.seccompFilter.isEmpty())
        platform.insert(
            u"seccomp", QJsonDocument::fromJson(launch.seccompFilter.toUtf8()).object());
    if (launch.privileged) {
        platform.remove(u"maskedPaths");
        platform.remove(u"readonlyPaths");
        platform.insert(u"devices", node.devices);
    }
    if (std::ranges::any_of(launch.mounts, &Mount::sharesMounts))
        platform.insert(u"rootfsPropagation", "rshared");
    if (sandbox.users) {
        const QJsonObject range{
            {"containerID", 0}, {"hostID", sandbox.users->firstId}, {"size", kMappedIds}};
        platform.insert(u"uidMappings", QJsonArray{range});
        platform.insert(u"gidMappings", QJsonArray{range});
    }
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
    process.insert(u"apparmorProfile", node.appArmorProfile);
    const QString root = QString(sandbox.users ? monitor::kMappedDirectory : "") + "rootfs";
    QJsonObject config{
        {"ociVersion", "1.0.2"},
        {"root", QJsonObject{{"path", root}, {"readonly", launch.readOnlyRoot}}},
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
