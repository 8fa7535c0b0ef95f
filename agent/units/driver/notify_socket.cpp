// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/notify_socket.h"

#include "shared/os/unix_address.h"

#include "shared/os/files.h"
#include <QFile>
#include <climits>
#include <cstring>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr size_t kMostBytes = PIPE_BUF; ///< as systemd: a longer message is no message
constexpr size_t kMostFiles = 253;      ///< that one message can carry

/// Descriptors that came along.
std::vector<int> filesIn(msghdr &message, ucred &sender)
{
    std::vector<int> out;
    for (cmsghdr *header = CMSG_FIRSTHDR(&message); header;
         header = CMSG_NXTHDR(&message, header)) {
        if (header->cmsg_level != SOL_SOCKET)
            continue;
        if (header->cmsg_type == SCM_CREDENTIALS)
            memcpy(&sender, CMSG_DATA(header), sizeof sender);
        if (header->cmsg_type == SCM_RIGHTS) {
            out.resize((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
            memcpy(out.data(), CMSG_DATA(header), out.size() * sizeof(int));
        }
    }
    return out;
}

} // namespace

NotifySocket::NotifySocket(QObject *parent)
    : QObject(parent)
{
}

NotifySocket::~NotifySocket() = default;

Result<void> NotifySocket::open(const QString &path)
{
    const QByteArray name = QFile::encodeName(path);
    const auto address = unixAddress(name);
    if (!address)
        return fail(code::io, QStringLiteral("socket path %1 is too long").arg(path));
    ::unlink(name.constData());
    m_fd = FileDescriptor(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int on = 1;
    if (!m_fd.isValid() || setsockopt(m_fd.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
        bind(m_fd.get(), reinterpret_cast<const sockaddr *>(&*address), sizeof *address) != 0 ||
        chmod(name.constData(), 0777) != 0)
        return errnoFailure("cannot create the socket " + path);
    m_path = path;
    watch();
    return {};
}

void NotifySocket::takeOver(const QString &path, int file)
{
    m_path = path;
    m_fd = FileDescriptor(file);
    watch();
}

void NotifySocket::watch()
{
    m_notifier = std::make_unique<QSocketNotifier>(m_fd.get(), QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, [this] { (void)readOne(); });
}

void NotifySocket::drain()
{
    while (m_fd.isValid() && readOne()) {
    }
}

bool NotifySocket::readOne()
{
    char bytes[kMostBytes];
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(ucred)) + CMSG_SPACE(kMostFiles * sizeof(int))];
    iovec vector{bytes, sizeof bytes};
    msghdr message{};
    message.msg_iov = &vector;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    const ssize_t size = recvmsg(m_fd.get(), &message, MSG_PEEK | MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (size < 0)
        return false;
    ucred sender{};
    m_files = filesIn(message, sender);
    if (sender.pid > 0 && (message.msg_flags & MSG_TRUNC) == 0)
        Q_EMIT received(sender.pid, QByteArray(bytes, size));
    // A sender that waits until we have read its message (systemd-notify does) sees them closed.
    for (const int file : takeFiles())
        ::close(file);
    (void)recv(m_fd.get(), nullptr, 0, MSG_DONTWAIT); // removes the message, with its descriptors
    return true;
}

} // namespace qd::units
