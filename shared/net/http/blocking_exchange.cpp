// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/blocking_exchange.h"

#include "shared/os/text_file.h"
#include "shared/os/unix_address.h"

#include <cerrno>
#include <poll.h>

namespace qd::http {
namespace {

tl::unexpected<Error> socketFailure(int number)
{
    return fail(number == EACCES ? code::denied : code::unreachable, qt_error_string(number));
}

} // namespace

Result<BlockingExchange> BlockingExchange::start(
    const sockaddr *address, socklen_t size, const QByteArray &request, int timeoutMs)
{
    BlockingExchange exchange;
    exchange.m_socket = FileDescriptor(::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int fd = exchange.m_socket.get();
    const timeval limit{timeoutMs / 1000, timeoutMs % 1000 * 1000L}; // also applies to connect()
    if (fd < 0 || ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
        ::connect(fd, address, size) != 0)
        return socketFailure(errno);
    for (QByteArrayView rest = request; !rest.isEmpty();) {
        const ssize_t sent = ::send(fd, rest.data(), size_t(rest.size()), MSG_NOSIGNAL);
        if (sent < 0 && errno != EINTR)
            return socketFailure(errno);
        rest = rest.sliced(std::max<ssize_t>(sent, 0));
    }
    return exchange;
}

Result<BlockingExchange>
BlockingExchange::start(const QString &path, const QByteArray &request, int timeoutMs)
{
    const auto address = unixAddress(path.toLocal8Bit());
    if (!address)
        return socketFailure(ENAMETOOLONG);
    const auto *const generic = reinterpret_cast<const sockaddr *>(&*address);
    return start(generic, sizeof *address, request, timeoutMs);
}

Result<QByteArray> BlockingExchange::read(int timeoutMs)
{
    while (!m_reader.isComplete()) {
        pollfd readable{m_socket.get(), POLLIN, 0};
        const int ready = ::poll(&readable, 1, timeoutMs);
        if (ready == 0)
            return fail(code::deadline, QStringLiteral("timed out waiting for a response"));
        char buffer[4096];
        const ssize_t size = ready < 0 ? -1 : ::read(m_socket.get(), buffer, sizeof buffer);
        if (size < 0 && errno == EINTR)
            continue;
        if (size == 0 && m_reader.ended())
            break;
        if (size <= 0)
            return socketFailure(size < 0 ? errno : ECONNRESET);
        auto part = m_reader.feed(QByteArrayView(buffer, size));
        if (!part || !part->isEmpty())
            return part;
    }
    return QByteArray();
}

Result<QByteArray> BlockingExchange::readAll(int timeoutMs, qsizetype maxBytes)
{
    for (QByteArray body; body.size() <= maxBytes;) {
        QD_TRY_ASSIGN(part, read(timeoutMs));
        if (part->isEmpty())
            return body;
        body += *part;
    }
    return fail(sizeLimitError(maxBytes));
}

} // namespace qd::http
