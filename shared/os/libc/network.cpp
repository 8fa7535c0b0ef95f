// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/libc/network.h"

#ifdef Q_OS_WIN
#include <ws2tcpip.h>
#else
#include <arpa/inet.h>
#include <netinet/tcp.h>
#endif

namespace qd::libc {
namespace {

void setOption(int socket, int level, int option, int value)
{
    ::setsockopt(socket, level, option, reinterpret_cast<const char *>(&value), sizeof value);
}

} // namespace

std::optional<QString> canonicalAddress(IpVersion version, const QString &text)
{
    const QByteArray bytes = addressBytes(text);
    if (bytes.size() != (version == IpVersion::V4 ? 4 : 16))
        return std::nullopt;
    return addressText(bytes);
}

QByteArray addressBytes(const QString &text)
{
    const bool isV6 = text.contains(u':');
    in6_addr binary{};
    if (inet_pton(isV6 ? AF_INET6 : AF_INET, text.toUtf8().constData(), &binary) != 1)
        return {};
    return {reinterpret_cast<const char *>(&binary), isV6 ? 16 : 4};
}

QString addressText(const QByteArray &bytes)
{
    if (bytes.size() != 4 && bytes.size() != 16)
        return {};
    char out[INET6_ADDRSTRLEN];
    const int family = bytes.size() == 4 ? AF_INET : AF_INET6;
    return QString::fromLatin1(inet_ntop(family, bytes.constData(), out, sizeof out));
}

void setKeepAlive(int socket, int idleSeconds, int intervalSeconds, int probes)
{
    setOption(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
#ifdef Q_OS_LINUX
    setOption(socket, IPPROTO_TCP, TCP_KEEPIDLE, idleSeconds);
#else
    setOption(socket, IPPROTO_TCP, TCP_KEEPALIVE, idleSeconds);
#endif
    setOption(socket, IPPROTO_TCP, TCP_KEEPINTVL, intervalSeconds);
    setOption(socket, IPPROTO_TCP, TCP_KEEPCNT, probes);
}

void setRetransmissionLimit(int socket, int seconds)
{
#if defined(Q_OS_LINUX)
    setOption(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, seconds * 1'000);
#elif defined(Q_OS_WIN)
    setOption(socket, IPPROTO_TCP, TCP_MAXRT, seconds);
#else
    setOption(socket, IPPROTO_TCP, TCP_RXT_CONNDROPTIME, seconds);
#endif
}

std::optional<unsigned> msSinceAcknowledgement([[maybe_unused]] int socket)
{
#ifdef Q_OS_LINUX
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
        info.tcpi_state == TCP_ESTABLISHED)
        return info.tcpi_last_ack_recv;
#endif
    return std::nullopt;
}

} // namespace qd::libc
