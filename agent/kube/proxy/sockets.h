// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/engine/rules.h"
#include "shared/os/file_descriptor.h"

#include <QHostAddress>
#include <QSocketNotifier>

/// The sockets of the agent's relays, which are all non-blocking, and those of other programs.
namespace qd::kube::proxy {

/// Owns a socket, and calls back while it is readable.
class WatchedSocket {
public:
    WatchedSocket(FileDescriptor socket, const std::function<void()> &readable);

    int get() const { return m_socket.get(); }
    /// Invalid if there is no client. While descriptors are short, the callbacks pause.
    FileDescriptor accept();

private:
    FileDescriptor m_socket;
    QSocketNotifier m_notifier;
};

/// The address need not be usable yet.
Result<FileDescriptor> listenOn(const QHostAddress &address, NodePort port);
/// Starts to connect, without the agent's rights. Invalid on failure.
FileDescriptor connectForClient(Target target, int type, int dscp = 0);
QHostAddress peerOf(int socket);

struct ListeningSocket {
    QHostAddress address;
    NodePort port;
    quint32 uid = 0;
    quint32 inode = 0;
    bool isIpv6Only = false;
};

/// Those of all programs, except on loopback addresses.
Result<QList<ListeningSocket>> listeningSockets();

} // namespace qd::kube::proxy
