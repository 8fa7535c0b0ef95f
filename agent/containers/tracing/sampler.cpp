// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/tracing/sampler.h"

#include "shared/base/system_clock.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/proc.h"
#include "shared/os/socket_table.h"

#include <QHostAddress>
#include <array>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::tracing {
namespace {

constexpr qsizetype kProcFileBytes = 4096;
/// Bits by TCP state: all but TIME_WAIT and LISTEN, which carry no data.
constexpr quint32 kConnectedStates = ~((1U << 6) | (1U << 10));

QByteArray procPath(qint64 pid, const QByteArray &name)
{
    return "/proc/" + QByteArray::number(pid) + '/' + name;
}

std::optional<ProcessTotals> readProcess(int pid, bool withIo)
{
    const auto stat = procStat(pid);
    const QByteArray status = procFile(pid, "status", kProcFileBytes);
    ProcessTotals process{{{}, namespaceOf(pid, "mnt"), namespaceOf(pid, "pid")}};
    if (!stat || status.isEmpty() || (stat->state == 'Z' && process.mountNamespace == 0))
        return std::nullopt;
    process.startTicks = stat->startTicks;
    api::TraceRecord &record = process.record;
    record.type = QStringLiteral("process");
    record.pid = pid;
    const QByteArrayList nestedPids = wordsAfter(status, "NStgid:");
    record.vpid = nestedPids.value(nestedPids.size() - 1).toInt();
    record.ppid = stat->parent;
    record.uid = wordsAfter(status, "Uid:").value(0).toLongLong();
    record.name = QString::fromUtf8(stat->name);
    const QByteArray arguments = procFile(pid, "cmdline", kProcFileBytes);
    record.command = commandText(arguments, arguments.size());
    record.cpuMs = stat->cpuTicks * 1000 / sysconf(_SC_CLK_TCK);
    if (const QByteArray io = withIo ? procFile(pid, "io") : QByteArray(); !io.isEmpty())
        record.bytes = numberAfter(io, "rchar:") + numberAfter(io, "wchar:");
    return process;
}

QString endpointText(int family, const quint32 *address, quint16 port)
{
    QHostAddress host(ntohl(address[0]));
    if (family == AF_INET6)
        host.setAddress(reinterpret_cast<const quint8 *>(address));
    return host.toString().remove(QLatin1String("::ffff:")) + u':' + QString::number(ntohs(port));
}

void addSocket(Snapshot &snapshot, const os::SocketEntry &entry)
{
    const inet_diag_msg &socket = entry.socket;
    const QByteArrayView bytes = entry.attribute(INET_DIAG_INFO);
    if (bytes.isEmpty() || socket.idiag_inode == 0)
        return;
    tcp_info info{};
    memcpy(&info, bytes.data(), std::min<size_t>(sizeof info, bytes.size()));
    snapshot.sockets[socket.idiag_inode] = {
        0,
        endpointText(socket.idiag_family, socket.id.idiag_src, socket.id.idiag_sport) + "->" +
            endpointText(socket.idiag_family, socket.id.idiag_dst, socket.id.idiag_dport),
        qint64(info.tcpi_bytes_acked + info.tcpi_bytes_received)};
}

Result<void> readSocketsIn(const QString &networkNamespace, Snapshot &snapshot)
{
    QD_TRY_ASSIGN(link, os::socketIn(networkNamespace, AF_NETLINK, SOCK_DGRAM, NETLINK_SOCK_DIAG));
    return os::visitSockets(
        *link, {IPPROTO_TCP, kConnectedStates, 1 << (INET_DIAG_INFO - 1)},
        std::bind_front(addSocket, std::ref(snapshot)));
}

Result<void> readSockets(Snapshot &snapshot)
{
    QSet<quint64> visited{0, namespaceOf(getpid(), "net")};
    QD_TRY(readSocketsIn({}, snapshot));
    for (const int pid : snapshot.processes.keys()) {
        const quint64 network = namespaceOf(pid, "net");
        if (visited.contains(network))
            continue;
        if (auto read = readSocketsIn(procPath(pid, "ns/net"), snapshot))
            visited.insert(network);
        else if (namespaceOf(pid, "net") != 0) // or else the process has exited
            return read;
    }
    return {};
}

/// A socket that several processes share goes to the highest PID, which is usually the child.
void findSocketOwners(Snapshot &snapshot)
{
    for (const int pid : snapshot.processes.keys()) {
        // Not QDir, which would stat each open file, and could block on it.
        const std::unique_ptr<DIR, int (*)(DIR *)> files(opendir(procPath(pid, "fd")), closedir);
        while (const dirent *entry = files ? readdir(files.get()) : nullptr) {
            std::array<char, 32> target{};
            if (readlinkat(dirfd(files.get()), entry->d_name, target.data(), target.size() - 1) <
                    0 ||
                !QByteArrayView(target.data()).startsWith("socket:["))
                continue;
            const quint64 inode = strtoull(target.data() + strlen("socket:["), nullptr, 10);
            if (const auto found = snapshot.sockets.find(inode); found != snapshot.sockets.end())
                found->pid = pid;
        }
    }
}

} // namespace

quint64 namespaceOf(qint64 pid, const char *kind)
{
    struct stat status {};
    return stat(procPath(pid, QByteArray("ns/") + kind), &status) == 0 ? status.st_ino : 0;
}

Result<Snapshot> takeSnapshot(const QStringList &sources)
{
    Snapshot snapshot{kSystemClock.monotonicMs()};
    const bool withIo = sources.contains(u"io");
    for (const pid_t pid : allProcesses()) {
        if (const auto process = readProcess(pid, withIo))
            snapshot.processes.insert(process->record.pid, *process);
    }
    if (snapshot.processes.isEmpty())
        return fail(code::io, QStringLiteral("Cannot read the processes in /proc"));
    if (withIo && !snapshot.processes.value(getpid()).record.bytes)
        snapshot.unavailable.insert(
            "io", "The kernel does not count I/O by process (CONFIG_TASK_IO_ACCOUNTING).");
    if (!sources.contains(u"network"))
        return snapshot;
    if (const auto read = readSockets(snapshot); !read) {
        snapshot.sockets.clear();
        snapshot.unavailable.insert(
            "network",
            "The kernel does not list TCP sockets (sock_diag): " + read.error().text() + u'.');
    } else if (!snapshot.sockets.isEmpty()) {
        findSocketOwners(snapshot);
    }
    return snapshot;
}

} // namespace qd::tracing
