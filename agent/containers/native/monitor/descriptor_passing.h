// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"

#include <cstring>
#include <string>
#include <sys/socket.h>
#include <sys/un.h>

namespace qd::monitor {

/// One message on a Unix socket, with at most one descriptor.
struct SocketMessage {
    std::string text; ///< empty at the end of the connection
    FileDescriptor descriptor;
};

inline void sendMessage(int socket, SocketMessage message)
{
    iovec data{message.text.data(), message.text.size()};
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
    msghdr header{};
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    if (const int descriptor = message.descriptor.get(); descriptor >= 0) {
        header.msg_control = control;
        header.msg_controllen = sizeof control;
        cmsghdr *rights = CMSG_FIRSTHDR(&header);
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(sizeof descriptor);
        memcpy(CMSG_DATA(rights), &descriptor, sizeof descriptor);
    }
    sendmsg(socket, &header, MSG_NOSIGNAL);
}

/// Call this when the socket is readable.
inline SocketMessage receiveMessage(int socket)
{
    char buffer[256];
    iovec data{buffer, sizeof buffer};
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
    msghdr header{};
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = sizeof control;
    const ssize_t size = recvmsg(socket, &header, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
    if (size <= 0)
        return {};
    int descriptor = -1;
    if (const cmsghdr *rights = CMSG_FIRSTHDR(&header); rights && rights->cmsg_type == SCM_RIGHTS)
        memcpy(&descriptor, CMSG_DATA(rights), sizeof descriptor);
    return {std::string(buffer, size_t(size)), FileDescriptor(descriptor)};
}

inline constexpr const char *kConsoleSocket = "console";

/// runc sends the terminal's master to this socket. Its path is relative, so it is never too long.
inline FileDescriptor listenForTerminal()
{
    FileDescriptor listener(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    memcpy(address.sun_path, kConsoleSocket, strlen(kConsoleSocket) + 1);
    if (listener.isValid() &&
        bind(listener.get(), reinterpret_cast<sockaddr *>(&address), sizeof address) == 0)
        listen(listener.get(), 1);
    return listener;
}

/// Call this after runc has exited.
inline FileDescriptor acceptTerminal(const FileDescriptor &listener)
{
    const FileDescriptor connection(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    return receiveMessage(connection.get()).descriptor;
}

} // namespace qd::monitor
