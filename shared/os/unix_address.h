// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <cstring>
#include <optional>
#include <sys/socket.h>
#include <sys/un.h>

namespace qd {

/// Where a socket in the file system is, as the kernel wants to hear it. Nothing: the path is too
/// long for that.
inline std::optional<sockaddr_un> unixAddress(const QByteArray &path)
{
    sockaddr_un out{};
    out.sun_family = AF_UNIX;
    if (size_t(path.size()) >= sizeof out.sun_path)
        return std::nullopt;
    memcpy(out.sun_path, path.constData(), size_t(path.size()));
    return out;
}

} // namespace qd
