// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/tcp_relay.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

namespace qd::kube::proxy {

TcpRelay::TcpRelay(FileDescriptor client, FileDescriptor server, QObject *parent)
    : QObject(parent)
    , m_sides{{{std::move(client)}, {std::move(server)}}}
{
    for (const size_t from : {0U, 1U}) {
        const int on = 1;
        setsockopt(m_sides[from].socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        setsockopt(m_sides[from].socket.get(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
        const auto step = [this, from] { copy(m_sides[from], m_sides[1 - from]); };
        connect(&m_sides[from].readable, &QSocketNotifier::activated, this, step);
        connect(&m_sides[1 - from].writable, &QSocketNotifier::activated, this, step);
    }
}

void TcpRelay::copy(Side &source, Side &sink)
{
    char buffer[64 << 10];
    const ssize_t available = recv(source.socket.get(), buffer, sizeof buffer, MSG_PEEK);
    if (available < 0 && errno != EAGAIN) {
        const linger reset{1, 0}; // a broken stream must not look complete
        setsockopt(sink.socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
        return deleteLater();
    }
    // Even an empty send waits until the sink has connected, which a shutdown would cancel.
    const ssize_t sent =
        available < 0 ? 0 : send(sink.socket.get(), buffer, size_t(available), MSG_NOSIGNAL);
    source.hasEnded = sent < 0 ? errno != EAGAIN : available == 0;
    if (sent > 0)
        recv(source.socket.get(), buffer, size_t(sent), MSG_TRUNC);
    source.readable.setEnabled(!source.hasEnded && sent >= available);
    sink.writable.setEnabled(!source.hasEnded && sent < available);
    if (source.hasEnded)
        shutdown(sink.socket.get(), SHUT_WR);
    if (source.hasEnded && sink.hasEnded)
        deleteLater();
}

} // namespace qd::kube::proxy
