// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/ports.h"

#include "agent/localcluster/process.h"
#include "shared/net/http/blocking_exchange.h"
#include "shared/net/http/fetch.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include "shared/os/socket_owners.h"
#include "shared/os/socket_table.h"
#include <QDeadlineTimer>
#include <QDir>
#include <QFile>
#include <QHostAddress>
#include <arpa/inet.h>
#include <cerrno>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace qd::host {

namespace {

sockaddr_in socketAddress(const QString &address, quint16 port)
{
    sockaddr_in out{};
    out.sin_family = AF_INET;
    out.sin_port = htons(port);
    out.sin_addr.s_addr = htonl(QHostAddress(address).toIPv4Address());
    return out;
}

bool isFree(const QString &address, quint16 port)
{
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int yes = 1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const sockaddr_in where = socketAddress(address, port);
    const bool bound = bind(fd, reinterpret_cast<const sockaddr *>(&where), sizeof where) == 0;
    close(fd);
    return bound;
}

/// The inode of the socket that listens on the port; 0 if it is unknown.
quint32 listeningInode(const QString &address, quint16 port)
{
    const quint32 wanted = QHostAddress(address).toIPv4Address();
    for (const auto &listener : os::listListeners(IPPROTO_TCP).value_or(QList<os::Listener>())) {
        const auto ip = listener.ipv4Address();
        if (listener.port() == port && (ip == wanted || ip == INADDR_ANY))
            return listener.socket.idiag_inode;
    }
    return 0;
}

/// "name (pid 123)" of the process that holds the socket, as far as this user may see it.
QString holderOf(quint32 inode)
{
    const pid_t pid = os::socketOwners().value(inode);
    if (pid == 0)
        return QStringLiteral("another process");
    return QStringLiteral("%1 (pid %2)")
        .arg(QString::fromUtf8(procFile(pid, "comm")).trimmed(), QString::number(pid));
}

} // namespace

Result<void> requireFree(const QString &address)
{
    for (const quint16 port : {kEtcdPort, kPeerPort, kControlPort}) {
        if (isFree(address, port))
            continue;
        return fail(
            kTaken, QStringLiteral("%1:%2 is in use by %3")
                        .arg(address)
                        .arg(port)
                        .arg(holderOf(listeningInode(address, port))));
    }
    return {};
}

bool answersHealthy(const QString &address)
{
    constexpr int kTimeoutMs = 1000;
    const sockaddr_in where = socketAddress(address, kEtcdPort);
    auto exchange = http::BlockingExchange::start(
        reinterpret_cast<const sockaddr *>(&where), sizeof where,
        http::formatRequest("GET", "/health", address.toLatin1(), "Connection: close\r\n"),
        kTimeoutMs);
    if (!exchange)
        return false;
    const auto body = exchange->readAll(kTimeoutMs, 64 << 10);
    return body && exchange->status() == 200 && body->contains("true");
}

pid_t childRunning(pid_t parent, const QByteArrayList &words)
{
    const QString children = QStringLiteral("/proc/%1/task/%1/children").arg(parent);
    for (const QByteArray &pid : readOrEmpty(children).simplified().split(' ')) {
        // The command line is empty during an exec, and the agent executes itself once more.
        const QDeadlineTimer deadline(1000);
        QByteArray line = procFile(pid.toInt(), "cmdline");
        while (line.isEmpty() && isAlive(pid.toInt()) && !deadline.hasExpired()) {
            usleep(1000);
            line = procFile(pid.toInt(), "cmdline");
        }
        QByteArrayList command = line.split('\0');
        command.first().remove(0, command.first().lastIndexOf('/') + 1);
        if (command.mid(0, words.size()) == words)
            return pid.toInt();
    }
    return 0;
}

} // namespace qd::host
