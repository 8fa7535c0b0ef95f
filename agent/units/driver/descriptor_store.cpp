// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/descriptor_store.h"

#include "agent/units/driver/keeper_protocol.h"
#include "shared/base/log.h"
#include "shared/os/unix_address.h"

#include "shared/os/files.h"
#include <QFile>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr int kPatienceSeconds = 3; ///< with a keeper that does not answer

} // namespace

DescriptorStore::~DescriptorStore()
{
    if (m_connection >= 0)
        ::close(m_connection);
}

Result<std::vector<DescriptorStore::Kept>>
DescriptorStore::open(const QString &path, const QString &program)
{
    m_path = QFile::encodeName(path);
    m_program = QFile::encodeName(program);
    if (connectTo(m_path)) {
        joinGroup();
    } else if (const auto started = startKeeper(); !started) {
        return fail(started.error());
    }
    return listen();
}

/// The keeper has stayed in the process group of the engine before this one, to which alone the
/// kernel's automounter answers. In another session it cannot be joined: then who waits at an
/// automount is told that there is nothing.
void DescriptorStore::joinGroup() const
{
    ucred keeper{};
    socklen_t size = sizeof keeper;
    if (getsockopt(m_connection, SOL_SOCKET, SO_PEERCRED, &keeper, &size) == 0 && keeper.pid > 0)
        (void)setpgid(0, getpgid(keeper.pid));
}

Result<void> DescriptorStore::connectTo(const QByteArray &path)
{
    const auto address = unixAddress(path);
    if (!address)
        return fail(
            code::io, QStringLiteral("socket path %1 is too long").arg(QFile::decodeName(path)));
    if (m_connection >= 0)
        ::close(m_connection);
    m_connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    const timeval patience{kPatienceSeconds, 0};
    setsockopt(m_connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setsockopt(m_connection, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    if (connect(m_connection, reinterpret_cast<const sockaddr *>(&*address), sizeof *address) == 0)
        return {};
    const auto error = errnoFailure(QStringLiteral("cannot connect to the file descriptor store"));
    ::close(std::exchange(m_connection, -1));
    return error;
}

/// It is given the socket at which it listens, so that it can be reached at once.
Result<void> DescriptorStore::startKeeper()
{
    const auto address = unixAddress(m_path);
    const int listening = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    ::unlink(m_path.constData());
    const mode_t before = umask(0177);
    const bool listens =
        address && listening >= 0 &&
        bind(listening, reinterpret_cast<const sockaddr *>(&*address), sizeof *address) == 0 &&
        ::listen(listening, 4) == 0;
    umask(before);
    if (!listens) {
        const auto error =
            errnoFailure(QStringLiteral("cannot listen for the file descriptor store"));
        if (listening >= 0)
            ::close(listening);
        return error;
    }
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    // What the engine says goes to whom it may: he is not to wait for the keeper's end.
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
    // A copy of another number: one onto itself would still be closed.
    const int high = fcntl(listening, F_DUPFD_CLOEXEC, keeper::kListening + 1);
    posix_spawn_file_actions_adddup2(&actions, high, keeper::kListening);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t none;
    sigemptyset(&none);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    std::array<char *, 3> arguments{m_program.data(), m_path.data(), nullptr};
    std::array<char *, 1> environment{nullptr};
    pid_t pid = -1;
    const int error = posix_spawn(
        &pid, m_program.constData(), &actions, &attributes, arguments.data(), environment.data());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    ::close(high);
    ::close(listening);
    errno = error;
    if (error != 0) {
        ::unlink(m_path.constData());
        return errnoFailure(QStringLiteral("cannot start %1").arg(QFile::decodeName(m_program)));
    }
    return connectTo(m_path);
}

Result<std::vector<DescriptorStore::Kept>> DescriptorStore::listen()
{
    std::vector<Kept> out;
    if (!send(QByteArray(1, keeper::kTell) + '\0'))
        return errnoFailure(QStringLiteral("cannot send to the file descriptor store"));
    std::vector<char> bytes(keeper::kMostBytes);
    for (;;) {
        alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
        iovec vector{bytes.data(), bytes.size()};
        msghdr message{};
        message.msg_iov = &vector;
        message.msg_iovlen = 1;
        message.msg_control = control.data();
        message.msg_controllen = control.size();
        const ssize_t size = recvmsg(m_connection, &message, MSG_CMSG_CLOEXEC);
        if (size < 0 && errno == EINTR)
            continue;
        if (size <= 0)
            return errnoFailure(QStringLiteral("the file descriptor store is not responding"));
        const QByteArray packet(bytes.data() + 1, size - 1);
        const qsizetype end = packet.indexOf('\0');
        if (end <= 0)
            return out;
        Kept kept{QString::fromUtf8(packet.left(end)), packet.mid(end + 1), -1};
        const cmsghdr *header = CMSG_FIRSTHDR(&message);
        if (header && header->cmsg_type == SCM_RIGHTS)
            memcpy(&kept.file, CMSG_DATA(header), sizeof kept.file);
        if (kept.file >= 0)
            out.push_back(std::move(kept));
    }
}

QByteArray DescriptorStore::packetOf(const QByteArray &name, const QByteArray &about)
{
    return QByteArray(1, keeper::kKeep) + name + '\0' + about;
}

bool DescriptorStore::send(const QByteArray &packet, int file)
{
    if (m_connection < 0)
        return false;
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    iovec vector{const_cast<char *>(packet.constData()), size_t(packet.size())};
    msghdr message{};
    message.msg_iov = &vector;
    message.msg_iovlen = 1;
    if (file >= 0) {
        message.msg_control = control.data();
        message.msg_controllen = control.size();
        cmsghdr *header = CMSG_FIRSTHDR(&message);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        header->cmsg_len = CMSG_LEN(sizeof file);
        memcpy(CMSG_DATA(header), &file, sizeof file);
    }
    ssize_t sent = 0;
    do
        sent = sendmsg(m_connection, &message, MSG_NOSIGNAL);
    while (sent < 0 && errno == EINTR);
    return sent >= 0;
}

void DescriptorStore::keep(const QString &name, const QByteArray &about, int file)
{
    if (m_connection < 0 || file < 0)
        return;
    m_own.insert_or_assign(name, Own{about, file});
    if (!send(packetOf(name.toUtf8(), about), file))
        revive();
}

void DescriptorStore::keepOn(const Kept &kept)
{
    m_own.insert_or_assign(kept.name, Own{kept.about, kept.file});
}

void DescriptorStore::drop(const QString &name)
{
    m_own.erase(name);
    if (m_connection >= 0 && !send(QByteArray(1, keeper::kDrop) + name.toUtf8() + '\0'))
        revive();
}

/// The keeper is gone: another one takes all that there is.
void DescriptorStore::revive()
{
    qCWarning(lcUnits) << "the file descriptor store exited; restarting it";
    ::close(std::exchange(m_connection, -1));
    if (const auto started = startKeeper(); !started) {
        qCWarning(lcUnits).noquote() << started.error().text();
        return;
    }
    for (const auto &[name, own] : m_own) {
        if (!send(packetOf(name.toUtf8(), own.about), own.file))
            return;
    }
}

void DescriptorStore::end()
{
    (void)send(QByteArray(1, keeper::kEnd) + '\0');
    // Otherwise a later keep() or drop() would start a new keeper, which nothing would end.
    if (m_connection >= 0)
        ::close(std::exchange(m_connection, -1));
    ::unlink(m_path.constData());
}

} // namespace qd::units
