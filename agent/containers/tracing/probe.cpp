// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/tracing/probe.h"

#include "agent/containers/tracing/sampler.h"

#include <QStandardPaths>
#include <algorithm>
#include <csignal>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::tracing {
namespace {

constexpr qsizetype kMaxProbeErrorBytes = 4096;

// Sets $pid to the process's number in the node's PID namespace, and returns if it has none.
// struct pid ends with one struct upid for each level of namespaces.
constexpr char kLocate[] = R"(
    $p = curtask->group_leader->thread_pid;
    $head = sizeof(struct pid) - sizeof($p->numbers);
    $pid = 0; $slot = (uint64)0; $level = (uint64)0;
    unroll(6) {
        $u = (struct upid *)((uint64)$p + $head + $level * sizeof(struct upid));
        if ($level <= $p->level && $u->ns->ns.inum == NODE) { $pid = $u->nr; $slot = $level; }
        $level++;
    }
    if ($pid == 0) { return; }
)";
constexpr char kEventFields[] = R"(cpu, nsecs / 1000, $pid,
    ((struct upid *)((uint64)$p + $head + $p->level * sizeof(struct upid)))->nr,
    curtask->real_parent->thread_pid->level < $slot ? 0 :
        ((struct upid *)((uint64)curtask->real_parent->group_leader->thread_pid + $head +
            $slot * sizeof(struct upid)))->nr,
    uid, curtask->nsproxy->mnt_ns->ns.inum,
    ((struct upid *)((uint64)$p + $head + $p->level * sizeof(struct upid)))->ns->ns.inum)";
constexpr char kExecProbe[] = R"(
interval:ms:100 /!@ready/ { @ready = 1; printf("ready|"); }
tracepoint:sched:sched_process_exec { LOCATE
    $size = curtask->mm->arg_end - curtask->mm->arg_start; $done = (uint64)0;
    unroll(4) {
        if ($done < $size) {
            printf("arguments %d %d|%rx", cpu, $done, buf(uptr(curtask->mm->arg_start + $done),
                $size - $done > 128 ? 128 : $size - $done));
        }
        $done += 128;
    }
    printf("execve %d %lu %d %d %d %u %u %u %d|%-15s", FIELDS, $size, comm);
}
)";
// The path is read at the call's exit, when its page is certain to be in memory.
constexpr char kPathProbe[] = R"(
tracepoint:syscalls:sys_enter_CALL { LOCATE @path[tid] = (uint64)args->filename; }
tracepoint:syscalls:sys_exit_CALL /@path[tid]/ { LOCATE
    printf("TYPE %d %lu %d %d %d %u %u %u %d|%-15s%s", FIELDS, args->ret, comm,
        str(uptr(@path[tid])));
    delete(@path[tid]);
}
)";

QString probeProgram(bool withFiles)
{
    const auto pathProbe = [](const char *call, const char *type) {
        return QString(kPathProbe).replace("CALL", call).replace("TYPE", type);
    };
    QString program = kExecProbe + pathProbe("chdir", "chdir");
    if (withFiles)
        program += pathProbe("openat", "open");
#ifdef SYS_open
    if (withFiles)
        program += pathProbe("open", "open");
#endif
    return program.replace("LOCATE", kLocate)
        .replace("FIELDS", kEventFields)
        .replace("NODE", QString::number(namespaceOf(getpid(), "pid")));
}

/// In the child. A node need not have tracefs mounted; the mount ends with bpftrace.
void prepareProbeProcess()
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::access("/sys/kernel/tracing/events", F_OK) != 0 && unshare(CLONE_NEWNS) == 0 &&
        mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0)
        mount("tracefs", "/sys/kernel/tracing", "tracefs", 0, nullptr);
}

} // namespace

Probe::Probe(bool withFiles, QObject &reaper)
    : m_process(new QProcess(&reaper))
{
    const QString program =
        QStandardPaths::findExecutable("bpftrace", {"/usr/local/bin", "/usr/bin"});
    if (program.isEmpty()) {
        m_failure = QStringLiteral("bpftrace is not installed on the node.");
        return;
    }
    connect(m_process, &QProcess::readyReadStandardOutput, this, &Probe::readEvents);
    connect(m_process, &QProcess::readyReadStandardError, this, [this] {
        m_errors = (m_errors + m_process->readAllStandardError()).left(kMaxProbeErrorBytes);
    });
    connect(m_process, &QProcess::finished, this, &Probe::noteExit);
    connect(m_process, &QProcess::errorOccurred, this, &Probe::noteExit);
    m_process->setEnvironment({QStringLiteral("BPFTRACE_STRLEN=%1").arg(kMaxPathBytes + 1)});
    m_process->setChildProcessModifier(prepareProbeProcess);
    m_process->start(
        program, {"--no-warnings", "-f", "json", "-e", probeProgram(withFiles)},
        QIODevice::ReadOnly);
}

Probe::~Probe()
{
    m_process->disconnect(this);
    if (m_process->state() == QProcess::NotRunning)
        m_process->deleteLater();
    connect(m_process, &QProcess::finished, m_process, &QObject::deleteLater);
    m_process->kill();
}

void Probe::readEvents()
{
    while (m_process->canReadLine()) {
        const QByteArray line = m_process->readLine();
        if (++m_lines > kMaxLines && m_decoder.isReady)
            ++m_decoder.lost;
        else if (const auto event = m_decoder.decode(line); event && m_decoder.isReady)
            m_events.append(*event);
    }
}

void Probe::noteExit()
{
    QStringList lines = QString::fromUtf8(m_errors).split(u'\n');
    // bpftrace continues after this error: kernels since 5.11 do not apply the limit.
    lines.removeIf([](const QString &line) {
        return line.trimmed().isEmpty() || line.contains(u"RLIMIT_MEMLOCK");
    });
    m_failure = "bpftrace cannot trace on this node: " + lines.value(0, m_process->errorString());
}

QList<Observed> Probe::take(qint64 wallUs, qint64 &lost)
{
    timespec uptime{};
    clock_gettime(CLOCK_BOOTTIME, &uptime);
    for (Observed &event : m_events)
        event.record.timeUs += wallUs - uptime.tv_sec * 1'000'000 - uptime.tv_nsec / 1000;
    std::stable_sort(m_events.begin(), m_events.end(), [](const Observed &a, const Observed &b) {
        return a.record.timeUs < b.record.timeUs;
    });
    m_lines = 0;
    lost += std::exchange(m_decoder.lost, 0);
    return std::exchange(m_events, {});
}

} // namespace qd::tracing
