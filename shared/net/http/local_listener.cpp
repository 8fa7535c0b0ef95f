// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/local_listener.h"

#include "shared/os/files.h"
#include "shared/os/unix_address.h"

#include <QFile>
#include <QTimer>
#include <cerrno>
#include <cstring>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::http {

namespace {

constexpr int kBacklog = 128;
constexpr int kResumeMs = 200;
constexpr mode_t kForAll = 0666;

tl::unexpected<Error> refused(const QByteArray &path, int reason)
{
    return fail(errnoError("cannot listen on " + QFile::decodeName(path), reason).as(code::io));
}

/// Whether somebody answers there.
bool isAlive(const sockaddr_un &address)
{
    const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool alive =
        ::connect(probe, reinterpret_cast<const sockaddr *>(&address), sizeof address) == 0 ||
        errno != ECONNREFUSED;
    ::close(probe);
    return alive;
}

/// 0, or the reason why not.
int bindTo(int socket, const sockaddr_un &address)
{
    const auto *const place = reinterpret_cast<const sockaddr *>(&address);
    if (::bind(socket, place, sizeof address) == 0)
        return 0;
    if (const int reason = errno; reason != EADDRINUSE || isAlive(address))
        return reason;
    ::unlink(address.sun_path);
    return ::bind(socket, place, sizeof address) == 0 ? 0 : errno;
}

} // namespace

Result<std::unique_ptr<LocalListener>> LocalListener::open(const QString &path, Accepted accepted)
{
    const QByteArray name = QFile::encodeName(path);
    const auto address = unixAddress(name);
    if (!address)
        return refused(name, ENAMETOOLONG);
    const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (socket < 0)
        return refused(name, errno);
    int reason = bindTo(socket, *address);
    if (reason == 0 &&
        (::chmod(address->sun_path, kForAll) != 0 || ::listen(socket, kBacklog) != 0))
        reason = errno;
    if (reason != 0) {
        ::close(socket);
        return refused(name, reason);
    }
    return std::unique_ptr<LocalListener>(new LocalListener(socket, name, std::move(accepted)));
}

LocalListener::LocalListener(int socket, QByteArray path, Accepted accepted)
    : m_socket(socket)
    , m_path(std::move(path))
    , m_accepted(std::move(accepted))
    , m_notifier(socket, QSocketNotifier::Read)
{
    QObject::connect(&m_notifier, &QSocketNotifier::activated, &m_notifier, [this] { accept(); });
}

LocalListener::~LocalListener()
{
    m_notifier.setEnabled(false);
    ::close(m_socket);
    ::unlink(m_path.constData());
}

void LocalListener::accept()
{
    for (;;) {
        const int connected = ::accept4(m_socket, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (connected >= 0) {
            m_accepted(connected);
            continue;
        }
        if (errno == EINTR || errno == ECONNABORTED)
            continue;
        if (errno != EAGAIN && errno != EWOULDBLOCK) { // out of descriptors: soon some may be free
            m_notifier.setEnabled(false);
            QTimer::singleShot(kResumeMs, &m_notifier, [this] { m_notifier.setEnabled(true); });
        }
        return;
    }
}

} // namespace qd::http
