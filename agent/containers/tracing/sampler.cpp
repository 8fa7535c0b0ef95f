// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/tracing/sampler.h"

#include "shared/base/clock.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/proc.h"

#include <QHostAddress>
#include <array>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/stat.h>
#include <thread>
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

void addSocket(nlmsghdr *header, Snapshot &snapshot)
{
    auto *message = static_cast<inet_diag_msg *>(NLMSG_DATA(header));
    int left = int(header->nlmsg_len - NLMSG_LENGTH(sizeof *message));
    for (auto *part = reinterpret_cast<rtattr *>(message + 1); RTA_OK(part, left);
         part = RTA_NEXT(part, left)) {
        if (part->rta_type != INET_DIAG_INFO || message->idiag_inode == 0)
            continue;
        tcp_info info{};
        memcpy(&info, RTA_DATA(part), std::min<size_t>(sizeof info, RTA_PAYLOAD(part)));
        const inet_diag_sockid &id = message->id;
        snapshot.sockets[message->idiag_inode] = {
            0,
            endpointText(message->idiag_family, id.idiag_src, id.idiag_sport) + "->" +
                endpointText(message->idiag_family, id.idiag_dst, id.idiag_dport),
            qint64(info.tcpi_bytes_acked + info.tcpi_bytes_received)};
    }
}

/// Lists the sockets of the calling thread's network namespace. Returns an errno.
int dumpSockets(quint8 family, Snapshot &snapshot)
{
    const FileDescriptor link(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    const struct {
        nlmsghdr header;
        inet_diag_req_v2 body;
    } request{
        {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0},
        {family, IPPROTO_TCP, 1 << (INET_DIAG_INFO - 1), 0, kConnectedStates, {}}};
    if (!link.isValid() || send(link.get(), &request, sizeof request, 0) < 0)
        return errno;
    alignas(nlmsghdr) std::array<char, 32768> buffer{};
    for (;;) {
        ssize_t size = TEMP_FAILURE_RETRY(recv(link.get(), buffer.data(), buffer.size(), 0));
        if (size <= 0)
            return size < 0 ? errno : EIO;
        for (auto *header = reinterpret_cast<nlmsghdr *>(buffer.data()); NLMSG_OK(header, size);
             header = NLMSG_NEXT(header, size)) {
            if (header->nlmsg_type == NLMSG_DONE || header->nlmsg_type == NLMSG_ERROR)
                return -*static_cast<int *>(NLMSG_DATA(header));
            addSocket(header, snapshot);
        }
    }
}

/// Moves the calling thread through the network namespaces. Returns an errno.
int readSockets(Snapshot &snapshot)
{
    QSet<quint64> visited{0, namespaceOf(getpid(), "net")};
    const auto dump = [&snapshot] {
        const int error = dumpSockets(AF_INET, snapshot);
        return error != 0 ? error : dumpSockets(AF_INET6, snapshot);
    };
    int error = dump();
    for (const int pid : snapshot.processes.keys()) {
        const quint64 network = namespaceOf(pid, "net");
        if (error != 0 || visited.contains(network))
            continue;
        const FileDescriptor space(::open(procPath(pid, "ns/net"), O_RDONLY | O_CLOEXEC));
        if (!space.isValid()) // the process has exited
            continue;
        visited.insert(network);
        error = setns(space.get(), CLONE_NEWNET) == 0 ? dump() : errno;
    }
    return error;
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
    Snapshot snapshot{SystemClock().monotonicMs()};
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
    int error = 0;
    std::thread([&] { error = readSockets(snapshot); }).join();
    if (error != 0) {
        snapshot.sockets.clear();
        snapshot.unavailable.insert(
            "network",
            "The kernel does not list TCP sockets (sock_diag): " + qt_error_string(error) + u'.');
    } else if (!snapshot.sockets.isEmpty()) {
        findSocketOwners(snapshot);
    }
    return snapshot;
}

} // namespace qd::tracing
