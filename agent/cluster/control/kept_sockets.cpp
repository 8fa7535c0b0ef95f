// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/kept_sockets.h"

#include "shared/os/files.h"

#include <fcntl.h>
#include <map>
#include <systemd/sd-daemon.h>

namespace qd::control::keptsockets {
namespace {

/// "NAME=DESCRIPTOR:..." for the same process after exec(). The numbers that systemd's protocol
/// requires may be in use by then.
constexpr char kVariable[] = "QD_KEPT_SOCKETS";

std::map<QByteArray, FileDescriptor> g_sockets;

FileDescriptor duplicate(int socket)
{
    return FileDescriptor(fcntl(socket, F_DUPFD_CLOEXEC, 0));
}

void adopt(const QByteArray &name, int socket)
{
    if (socket > STDERR_FILENO && sd_is_socket(socket, AF_INET, 0, -1) > 0 &&
        fcntl(socket, F_SETFD, FD_CLOEXEC) == 0)
        g_sockets[name] = FileDescriptor(socket);
}

} // namespace

void inherit()
{
    const QByteArrayList names = qgetenv("LISTEN_FDNAMES").split(':');
    const int count = sd_listen_fds(1);
    for (int i = 0; i < count; ++i) {
        adopt(names.value(i), SD_LISTEN_FDS_START + i);
        sd_notify(0, ("FDSTOREREMOVE=1\nFDNAME=" + names.value(i)).constData());
    }
    for (const QByteArray &entry : qgetenv(kVariable).split(':'))
        adopt(entry.split('=').first(), entry.split('=').last().toInt());
    qunsetenv(kVariable);
}

FileDescriptor find(const QByteArray &name)
{
    const auto found = g_sockets.find(name);
    return found == g_sockets.end() ? FileDescriptor() : duplicate(found->second.get());
}

void keep(const QByteArray &name, int socket)
{
    g_sockets[name] = duplicate(socket);
}

Result<void> leaveWithManager()
{
    for (const auto &[name, socket] : g_sockets) {
        const int number = socket.get();
        const QByteArray message = "FDSTORE=1\nFDPOLL=0\nFDNAME=" + name;
        if (const int sent = sd_pid_notify_with_fds(0, 0, message.constData(), &number, 1);
            sent < 0)
            return fail(errnoError("cannot leave a socket with the service manager", -sent));
    }
    return {};
}

Result<void> leaveForExec()
{
    QByteArrayList entries;
    for (const auto &[name, socket] : g_sockets) {
        if (fcntl(socket.get(), F_SETFD, 0) != 0)
            return errnoFailure("cannot leave a socket for the next run");
        entries += name + '=' + QByteArray::number(socket.get());
        qputenv(kVariable, entries.join(':'));
    }
    return {};
}

} // namespace qd::control::keptsockets
