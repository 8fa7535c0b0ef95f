// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <optional>

namespace qd::libc {

enum class IpVersion { V4, V6 };
/// The usual form of an address; nothing if inet_pton() rejects it.
std::optional<QString> canonicalAddress(IpVersion version, const QString &text);
/// The 4 or 16 bytes of an address of either version; empty if inet_pton() rejects it.
QByteArray addressBytes(const QString &text);
/// The reverse; empty for any other length.
QString addressText(const QByteArray &bytes);

// A socket that lacks one of these options works without it.
void setKeepAlive(int socket, int idleSeconds, int intervalSeconds, int probes);
/// Ends the connection when sent data stays unacknowledged for this long.
void setRetransmissionLimit(int socket, int seconds);
/// Nothing unless the TCP connection is established, and the system is Linux.
std::optional<unsigned> msSinceAcknowledgement(int socket);

} // namespace qd::libc
