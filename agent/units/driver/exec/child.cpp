// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/child.h"

#include "agent/units/driver/exec/apply_traits.h"
#include "agent/units/driver/exit_status.h"

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::units {

using namespace exit_status;

namespace {

[[noreturn]] void giveUp(const ChildPlan &plan, int status)
{
    const ChildReport report{status, errno};
    (void)!write(plan.reportFile, &report, sizeof report);
    _exit(status);
}

void resetSignals(const ChildPlan &plan)
{
    for (int number = 1; number < NSIG; ++number)
        signal(number, SIG_DFL); // fails for KILL and STOP, which is right
    if (plan.ignoreSigpipe)
        signal(SIGPIPE, SIG_IGN);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
}

void enterGroups(const ChildPlan &plan)
{
    for (size_t i = plan.isInGroup ? 1 : 0; i < plan.groupFiles.size(); ++i) {
        if (write(plan.groupFiles[i], "0\n", 2) != 2)
            giveUp(plan, kCgroup);
    }
}

/// From here on an engine after this one knows of the process.
void announce(const ChildPlan &plan)
{
    if (plan.keeper < 0)
        return;
    const int self = int(syscall(SYS_pidfd_open, getpid(), 0));
    pid_t rest = getpid();
    for (int i = plan.announcedDigits - 1; i >= 0; --i, rest /= 10)
        plan.announcedPid[i] = char('0' + rest % 10);
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof self)] = {};
    iovec vector{
        const_cast<char *>(plan.announcement.constData()), size_t(plan.announcement.size())};
    msghdr message{};
    message.msg_iov = &vector;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    cmsghdr *header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof self);
    __builtin_memcpy(CMSG_DATA(header), &self, sizeof self);
    // Without a keeper it runs all the same.
    if (self >= 0)
        (void)!sendmsg(plan.keeper, &message, MSG_NOSIGNAL);
    close(self);
}

void connectStream(const ChildPlan &plan, const ChildPlan::Stream &stream, int target, int status)
{
    int fd = stream.fd;
    if (fd < 0)
        fd = open(stream.path.constData(), stream.flags | O_NOCTTY, 0666);
    if (fd < 0)
        giveUp(plan, status);
    if (stream.isTerminal)
        (void)ioctl(fd, TIOCSCTTY, 0); // it may be another session's: it is read all the same
    if (fd == target)
        fcntl(fd, F_SETFD, 0);
    else if (dup2(fd, target) < 0)
        giveUp(plan, status);
}

void connectStreams(const ChildPlan &plan)
{
    connectStream(plan, plan.input, STDIN_FILENO, kStdin);
    connectStream(plan, plan.output, STDOUT_FILENO, kStdout);
    if (plan.errors)
        connectStream(plan, *plan.errors, STDERR_FILENO, kStderr);
    else if (dup2(STDOUT_FILENO, STDERR_FILENO) < 0)
        giveUp(plan, kStderr);
}

/// Tells the kernel something of this process; an empty text: nothing.
void tellKernel(
    const ChildPlan &plan, const char *setting, const char *path, const QByteArray &text,
    int status)
{
    if (text.isEmpty())
        return;
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    const bool isWritten = file >= 0 && write(file, text.constData(), size_t(text.size())) >= 0;
    // Only a privileged process may lower its score; that ends no service.
    if (file < 0 || (!isWritten && errno != EACCES))
        giveUp(plan, status);
    if (!isWritten)
        reportSkipped(plan.reportFile, setting, Skipped::Setting);
    close(file);
}

void setResources(const ChildPlan &plan)
{
    tellKernel(plan, "OOMScoreAdjust=", "/proc/self/oom_score_adj", plan.oomScore, kOomAdjust);
    tellKernel(plan, "CoredumpFilter=", "/proc/self/coredump_filter", plan.coredumpFilter, kLimits);
    if (plan.nice && setpriority(PRIO_PROCESS, 0, *plan.nice) != 0)
        giveUp(plan, kNice);
    for (const ChildPlan::Limit &limit : plan.limits) {
        rlimit value = limit.value;
        if (setrlimit(__rlimit_resource_t(limit.resource), &value) == 0)
            continue;
        // Without the privilege to raise the hard limit: as far as it goes, as systemd does.
        rlimit now{};
        if (errno != EPERM || getrlimit(__rlimit_resource_t(limit.resource), &now) != 0)
            giveUp(plan, kLimits);
        if (value.rlim_max != RLIM_INFINITY) // which asks for as much as there is
            reportSkipped(plan.reportFile, limit.setting.constData(), Skipped::Setting);
        value.rlim_max = value.rlim_max < now.rlim_max ? value.rlim_max : now.rlim_max;
        value.rlim_cur = value.rlim_cur < value.rlim_max ? value.rlim_cur : value.rlim_max;
        if (setrlimit(__rlimit_resource_t(limit.resource), &value) != 0)
            giveUp(plan, kLimits);
    }
}

void confine(const ChildPlan &plan, int (*part)(const Confinement &))
{
    if (const int wrong = part(plan.confinement); wrong != 0)
        giveUp(plan, wrong);
}

void take(const ChildPlan &plan, int (*part)(const ProcessTraits &))
{
    if (const int wrong = part(plan.traits); wrong != 0)
        giveUp(plan, wrong);
}

/// By the kernel's own calls: the library's would tell threads that are the engine's, not ours.
void becomeUser(const ChildPlan &plan)
{
    if (plan.gid && syscall(SYS_setresgid, *plan.gid, *plan.gid, *plan.gid) != 0)
        giveUp(plan, kGroup);
    if (plan.setGroups && syscall(SYS_setgroups, plan.groups.size(), plan.groups.data()) != 0)
        giveUp(plan, kGroup);
    confine(plan, enterOwnUsers); // setgroups() is forbidden in there
    if (!plan.root.isEmpty() && (chroot(plan.root.constData()) != 0 || chdir("/") != 0))
        giveUp(plan, kNamespace);
    if (plan.uid && syscall(SYS_setresuid, *plan.uid, *plan.uid, *plan.uid) != 0)
        giveUp(plan, kUser);
}

void enterFolder(const ChildPlan &plan)
{
    if (chdir(plan.folder.constData()) == 0)
        return;
    if (!plan.folderMayBeMissing || chdir("/") != 0)
        giveUp(plan, kChdir);
}

/// Puts what is passed on at descriptor 3 and the next ones. All go out of the way first: what is
/// to be 4 may be 3 now.
void passFiles(ChildPlan &plan)
{
    if (plan.passed.empty())
        return;
    const int first = STDERR_FILENO + 1;
    const int end = first + int(plan.passed.size());
    for (int *file : {&plan.reportFile, &plan.confinement.network, &plan.confinement.ipc}) {
        if (*file >= 0)
            *file = fcntl(*file, F_DUPFD_CLOEXEC, end);
    }
    for (int &file : plan.passed) {
        file = fcntl(file, F_DUPFD_CLOEXEC, end);
        if (file < 0)
            giveUp(plan, kFds);
    }
    for (size_t i = 0; i < plan.passed.size(); ++i) {
        const int file = plan.passed[i];
        const int flags = fcntl(file, F_GETFL);
        int wanted = flags;
        if (i < plan.passedSockets)
            wanted = plan.passedDoNotWait ? flags | O_NONBLOCK : flags & ~O_NONBLOCK;
        if (flags < 0 || (wanted != flags && fcntl(file, F_SETFL, wanted) != 0) ||
            dup2(file, first + int(i)) < 0)
            giveUp(plan, kFds);
    }
}

void writePid(char *where)
{
    char digits[10];
    int count = 0;
    for (pid_t pid = getpid(); pid > 0 && count < 10; pid /= 10)
        digits[count++] = char('0' + pid % 10);
    for (int i = 0; i < count; ++i)
        where[i] = digits[count - 1 - i];
    where[count] = '\0';
}

} // namespace

void reportSkipped(int reportFile, const char *setting, Skipped kind)
{
    if (*setting == '\0')
        return;
    ChildReport report{.error = errno, .kind = kind};
    strncpy(report.setting, setting, sizeof report.setting - 1);
    const auto before = signal(SIGPIPE, SIG_IGN); // the engine may have been restarted
    (void)!write(reportFile, &report, sizeof report);
    signal(SIGPIPE, before);
}

void runChild(ChildPlan &plan)
{
    resetSignals(plan);
    enterGroups(plan);
    announce(plan);
    if (!plan.keepsSession && setsid() < 0)
        giveUp(plan, kSetsid);
    umask(plan.umask);
    connectStreams(plan);
    // Whatever some library forgot to mark: nothing but the three streams, and what is passed on,
    // reaches the program.
    syscall(SYS_close_range, 3U, UINT_MAX, CLOSE_RANGE_CLOEXEC);
    passFiles(plan);
    plan.confinement.reportFile = plan.reportFile;
    setResources(plan);
    if (plan.refusal != 0) {
        errno = ENOENT;
        giveUp(plan, plan.refusal);
    }
    take(plan, applyTraits);
    confine(plan, confineBefore);
    confine(plan, keepCapabilities);
    becomeUser(plan);
    take(plan, applyOwnTraits);
    enterFolder(plan);
    for (char *where : plan.pidTexts)
        writePid(where);
    confine(plan, confineAfter); // filters come last: they judge what is called from here on
    errno = ENOENT;
    for (size_t i = 0; i < plan.programs.size(); ++i) {
        execve(plan.programs.at(i), plan.arguments.data(), plan.environment.data());
        if (errno != ENOENT && errno != ENOTDIR && errno != EACCES)
            break;
    }
    giveUp(plan, kExec);
}

} // namespace qd::units
