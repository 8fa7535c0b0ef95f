// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/signs_of_life.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace qd {

namespace {

/// In the second half of the time; none of them is answered.
constexpr int kQuestions = 3;

void setOption(int socket, int level, int option, int value)
{
    // A socket that cannot have it works without.
    static_cast<void>(::setsockopt(socket, level, option, &value, sizeof value));
}

} // namespace

void askForSignsOfLife(int socket, int seconds)
{
    setOption(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    setOption(socket, IPPROTO_TCP, TCP_KEEPIDLE, seconds / 2);
    setOption(socket, IPPROTO_TCP, TCP_KEEPINTVL, seconds / (2 * kQuestions));
    setOption(socket, IPPROTO_TCP, TCP_KEEPCNT, kQuestions);
}

void endWhenSilent(int socket, int seconds)
{
    askForSignsOfLife(socket, seconds);
    setOption(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, seconds * 1'000);
}

bool wasAcknowledgedWithin(int socket, unsigned ms)
{
    tcp_info info{};
    socklen_t size = sizeof info;
    return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           info.tcpi_state == TCP_ESTABLISHED && info.tcpi_last_ack_recv <= ms;
}

} // namespace qd
