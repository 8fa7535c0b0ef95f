// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/fd_forward.h"

#include "shared/os/files.h"
#include "shared/os/unix_address.h"

#include <QFile>
#include <cerrno>
#include <cstring>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace qd::fleetctl {

namespace {

int connectTo(const QByteArray &path)
{
    const auto address = unixAddress(path);
    if (!address) {
        errno = ENAMETOOLONG;
        return -1;
    }
    const int out = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool isThere =
        ::connect(out, reinterpret_cast<const sockaddr *>(&*address), sizeof *address) == 0;
    return isThere ? out : -1;
}

/// Passes on what there is; whether more may come.
bool pass(int from, int to)
{
    char bytes[64 * 1024];
    const ssize_t count = ::read(from, bytes, sizeof bytes);
    return count > 0 && writeAll(to, QByteArrayView(bytes, count));
}

} // namespace

int forwardToSocket(const QStringList &words, const Streams &streams)
{
    if (words.size() != 1) {
        streams.err(QStringLiteral("Provide a single argument"));
        return 1;
    }
    const int server = connectTo(QFile::encodeName(words.first()));
    if (server < 0) {
        streams.err(QStringLiteral("Failed dialing remote address: dial unix %1: %2")
                        .arg(words.first(), qt_error_string(errno)));
        return 1;
    }
    pollfd ends[] = {{STDIN_FILENO, POLLIN, 0}, {server, POLLIN, 0}};
    while (::poll(ends, 2, -1) > 0) {
        if (ends[0].revents != 0 && !pass(STDIN_FILENO, server)) {
            ends[0].fd = -1; // poll passes over it
            ::shutdown(server, SHUT_WR);
        }
        if (ends[1].revents != 0 && !pass(server, STDOUT_FILENO))
            break;
    }
    return 0;
}

} // namespace qd::fleetctl
