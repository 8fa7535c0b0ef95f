// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/confinement.h"

#include "agent/units/driver/exec/child.h"
#include "agent/units/driver/exit_status.h"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/mount.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

namespace qd::units {

using namespace exit_status;

namespace {

using Kind = MountStep::Kind;

/// The engine may not, whatever the unit asks for: as systemd does in a container.
bool isForbidden()
{
    return errno == EPERM || errno == EACCES || errno == ENOSYS || errno == EOPNOTSUPP;
}

bool setAttribute(const MountStep &step, quint64 set, quint64 clear)
{
    mount_attr attributes{};
    attributes.attr_set = set;
    attributes.attr_clr = clear;
    const unsigned flags = AT_SYMLINK_NOFOLLOW | (step.isRecursive ? AT_RECURSIVE : 0U);
    return syscall(
               SYS_mount_setattr, AT_FDCWD, step.target.constData(), flags, &attributes,
               sizeof attributes) == 0;
}

bool makeFile(const char *path)
{
    // One that is there is not touched: it may be a pipe, or a device.
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (file < 0)
        return errno == EEXIST;
    close(file);
    return true;
}

bool run(const MountStep &step)
{
    const char *source = step.source.constData();
    const char *target = step.target.constData();
    switch (step.kind) {
    case Kind::Bind:
        return mount(source, target, nullptr, MS_BIND, nullptr) == 0;
    case Kind::BindAll:
        return mount(source, target, nullptr, MS_BIND | MS_REC, nullptr) == 0;
    case Kind::Memory:
        return mount("tmpfs", target, "tmpfs", step.flags, step.options.constData()) == 0;
    case Kind::Proc:
        return mount(
                   "proc", target, "proc", MS_NOSUID | MS_NOEXEC | MS_NODEV,
                   step.options.constData()) == 0;
    case Kind::ReadOnly:
        return setAttribute(step, MOUNT_ATTR_RDONLY, 0);
    case Kind::NoExec:
        return setAttribute(step, MOUNT_ATTR_NOEXEC, 0);
    case Kind::Exec:
        return setAttribute(step, 0, MOUNT_ATTR_NOEXEC);
    case Kind::Folder:
        return mkdir(target, 0755) == 0 || errno == EEXIST;
    case Kind::File:
        return makeFile(target);
    case Kind::Link:
        return symlink(source, target) == 0;
    case Kind::Move:
        return mount(source, target, nullptr, MS_MOVE, nullptr) == 0;
    case Kind::OpenStaging: // unbindable, so that no recursive bind mount copies it
        return mount("tmpfs", target, "tmpfs", 0, "mode=0700") == 0 &&
               mount(nullptr, target, nullptr, MS_UNBINDABLE, nullptr) == 0 && chdir(target) == 0;
    case Kind::CloseStaging:
        return umount2(".", MNT_DETACH) == 0;
    case Kind::EnterRoot: // unlike "/", this path crosses what is mounted on the root
        return chroot("/..") == 0;
    }
    return false;
}

/// Whether a step failed only because there is nothing to protect: its path is missing, or, for a
/// flag, is no longer a mount point.
bool hadNoTarget(const MountStep &step)
{
    const bool setsFlag =
        step.kind == Kind::ReadOnly || step.kind == Kind::NoExec || step.kind == Kind::Exec;
    return errno == ENOENT || (errno == EINVAL && (setsFlag || step.kind == Kind::Move));
}

int makeOwnMounts(const MountPlan &plan, int reportFile)
{
    if (unshare(CLONE_NEWNS) != 0) {
        if (!isForbidden() || plan.insists)
            return kNamespace;
        reportSkipped(reportFile, plan.settings.constData(), Skipped::Protection);
        return 0;
    }
    // Nothing of what follows is seen outside.
    if (mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        return kNamespace;
    const char *reported = "";
    for (const MountStep &step : plan.steps) {
        if (run(step))
            continue;
        if (!step.isOptional)
            return kNamespace;
        if (!hadNoTarget(step) && strcmp(reported, step.setting.constData()) != 0) {
            reported = step.setting.constData();
            reportSkipped(reportFile, reported, Skipped::Protection);
        }
    }
    return mount(nullptr, "/", nullptr, MS_REC | plan.propagation, nullptr) == 0 ? 0 : kNamespace;
}

/// The folders and files on the way are for everybody, whatever the unit's UMask= is.
int enterOwnMounts(const MountPlan &plan, int reportFile)
{
    const mode_t before = umask(0022);
    const int wrong = makeOwnMounts(plan, reportFile);
    umask(before);
    return wrong;
}

int dropFromBounding(quint64 keep)
{
    for (unsigned long number = 0; number < kCapabilities; ++number) {
        const bool isKept = (keep >> number & 1) != 0;
        const int has = prctl(PR_CAPBSET_READ, number, 0, 0, 0);
        if (isKept || has <= 0) // a kernel may know fewer
            continue;
        if (prctl(PR_CAPBSET_DROP, number, 0, 0, 0) != 0)
            return kCapabilitiesStatus;
    }
    return 0;
}

using CapabilityData = __user_cap_data_struct;

bool readCapabilities(CapabilityData (&data)[2])
{
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    return syscall(SYS_capget, &header, data) == 0;
}

bool writeCapabilities(const CapabilityData (&data)[2])
{
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    return syscall(SYS_capset, &header, data) == 0;
}

/// What was permitted stays so over setuid(); it is handed on over execve() from there.
int raiseAmbient(quint64 ambient)
{
    CapabilityData data[2]{};
    if (!readCapabilities(data))
        return kCapabilitiesStatus;
    for (int i = 0; i < 2; ++i) {
        const auto part = __u32(ambient >> (32 * i));
        data[i].inheritable |= part;
        data[i].effective |= part & data[i].permitted;
    }
    if (!writeCapabilities(data))
        return kCapabilitiesStatus;
    for (unsigned long number = 0; number < kCapabilities; ++number) {
        if ((ambient >> number & 1) != 0 &&
            prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, number, 0, 0) != 0)
            return kCapabilitiesStatus;
    }
    return 0;
}

/// Who has become another user has the right to it still, but must take it up.
int setSecureBits(int bits)
{
    CapabilityData data[2]{};
    if (!readCapabilities(data))
        return kCapabilitiesStatus;
    data[0].effective |= data[0].permitted & (1U << CAP_SETPCAP);
    const bool isSet = writeCapabilities(data) &&
                       prctl(PR_SET_SECUREBITS, static_cast<unsigned long>(bits), 0, 0, 0) == 0;
    return isSet ? 0 : kSecurebits;
}

/// Writes "0 0 1", and for another one than root "ID ID 1", without a library.
bool mapOne(const char *path, quint32 id)
{
    char text[64];
    char *end = text;
    const auto put = [&end](quint32 number) {
        char digits[10];
        int count = 0;
        do
            digits[count++] = char('0' + number % 10);
        while ((number /= 10) != 0);
        while (count > 0)
            *end++ = digits[--count];
    };
    for (const quint32 one : {0U, id}) {
        if (one == 0 && end != text)
            continue;
        put(one);
        *end++ = ' ';
        put(one);
        *end++ = ' ';
        *end++ = '1';
        *end++ = '\n';
    }
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    return file >= 0 && write(file, text, size_t(end - text)) == end - text;
}

bool mapUsers(pid_t pid, const Confinement &confinement)
{
    char path[64] = "/proc/";
    char *end = path + 6;
    char digits[10];
    int count = 0;
    for (; pid > 0; pid /= 10)
        digits[count++] = char('0' + pid % 10);
    while (count > 0)
        *end++ = digits[--count];
    const auto file = [&](const char *name) {
        strcpy(end, name);
        return path;
    };
    const int groups = open(file("/setgroups"), O_WRONLY | O_CLOEXEC);
    return groups >= 0 && write(groups, "deny", 4) == 4 &&
           mapOne(file("/gid_map"), confinement.gid) && mapOne(file("/uid_map"), confinement.uid);
}

int installFilters(const std::vector<SyscallProgram> &filters)
{
    for (const SyscallProgram &filter : filters) {
        const sock_fprog program{
            static_cast<unsigned short>(filter.size()), const_cast<sock_filter *>(filter.data())};
        if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) != 0)
            return kSeccomp;
    }
    return 0;
}

/// The kernel changes the profile at the next execve().
bool requestAppArmorProfile(const QByteArray &request)
{
    int file = open("/proc/self/attr/apparmor/exec", O_WRONLY | O_CLOEXEC);
    if (file < 0 && errno == ENOENT) // before Linux 5.8
        file = open("/proc/self/attr/exec", O_WRONLY | O_CLOEXEC);
    return file >= 0 && write(file, request.constData(), size_t(request.size())) >= 0 &&
           close(file) == 0;
}

} // namespace

int confineBefore(const Confinement &confinement)
{
    // First, because the sandbox may hide /proc.
    if (!confinement.appArmorRequest.isEmpty() &&
        !requestAppArmorProfile(confinement.appArmorRequest) && !confinement.isAppArmorOptional)
        return kAppArmor;

    int wrong = 0;
    if (confinement.network >= 0 && setns(confinement.network, CLONE_NEWNET) != 0)
        wrong = kNetwork;
    if (wrong == 0 && confinement.ipc >= 0 && setns(confinement.ipc, CLONE_NEWIPC) != 0)
        wrong = kNamespace;
    if (wrong == 0 && confinement.ownMounts)
        wrong = enterOwnMounts(confinement.mounts, confinement.reportFile);
    if (wrong == 0 && confinement.ownHostname && unshare(CLONE_NEWUTS) != 0) {
        if (!isForbidden())
            return kNamespace;
        reportSkipped(confinement.reportFile, "ProtectHostname=", Skipped::Protection);
    }
    if (wrong == 0 && confinement.bounding != kAllCapabilities)
        wrong = dropFromBounding(confinement.bounding);
    return wrong;
}

int enterOwnUsers(const Confinement &confinement)
{
    if (!confinement.ownUsers)
        return 0;
    // Only who stays outside may map more than itself.
    int go[2];
    if (pipe2(go, O_CLOEXEC) != 0)
        return kUser;
    const pid_t self = getpid();
    const long helper = syscall(SYS_clone, SIGCHLD, nullptr, nullptr, nullptr, nullptr);
    if (helper == 0) {
        char sign = 0;
        close(go[1]);
        _exit(read(go[0], &sign, 1) == 1 && mapUsers(self, confinement) ? 0 : 1);
    }
    const bool isOut = helper > 0 && unshare(CLONE_NEWUSER) == 0;
    const int error = errno;
    if (isOut)
        (void)!write(go[1], "", 1);
    close(go[1]);
    close(go[0]);
    int status = 1;
    if (helper > 0)
        waitpid(pid_t(helper), &status, 0);
    errno = isOut ? EPERM : error;
    if (!isOut || status != 0)
        return kUser;
    // A new namespace of users comes with all capabilities, and forgets to keep them.
    const int wrong =
        confinement.bounding != kAllCapabilities ? dropFromBounding(confinement.bounding) : 0;
    return wrong == 0 ? keepCapabilities(confinement) : wrong;
}

int keepCapabilities(const Confinement &confinement)
{
    const bool keeps = confinement.ambient != 0 || confinement.secureBits != 0;
    return keeps && prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) != 0 ? kSecurebits : 0;
}

int confineAfter(const Confinement &confinement)
{
    if (confinement.ambient != 0) {
        if (const int wrong = raiseAmbient(confinement.ambient); wrong != 0)
            return wrong;
    }
    if (confinement.secureBits != 0) {
        if (const int wrong = setSecureBits(confinement.secureBits); wrong != 0)
            return wrong;
    }
    if (confinement.noNewPrivileges && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return kNoNewPrivileges;
    return installFilters(confinement.filters);
}

} // namespace qd::units
