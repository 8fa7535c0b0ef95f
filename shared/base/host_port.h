// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd {

struct HostPort {
    QString host; ///< a name or an IP address, without brackets
    quint16 port = 0;

    bool operator==(const HostPort &) const = default;
};

/// Parses "HOST", "HOST:PORT", "fd00::1", "[fd00::1]" or "[fd00::1]:PORT", with surrounding
/// whitespace. An IPv6 address may have a zone. Anything else is a code::badInput.
Result<HostPort> parseHostPort(const QString &text, quint16 defaultPort);

/// `host`, in brackets if it is an IPv6 address.
QString formatHost(const QString &host);
/// "HOST:PORT" in the form that parseHostPort() accepts.
QString formatHostPort(const QString &host, quint16 port);

} // namespace qd
