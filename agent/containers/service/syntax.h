// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

/// Pure parsers for the text fields of container requests. Every error is code::badInput. A request
/// that reaches a Runtime has passed them.
namespace qd::containers {

inline constexpr qsizetype kMaxNameLength = 128;
inline constexpr qsizetype kMaxPathLength = 4096;

struct Volume {
    QString source; ///< a clean absolute path on the node, or the name of a volume
    QString target; ///< a clean absolute path in the container, never "/"
    bool readOnly = false;

    bool isNamed() const { return !source.startsWith(u'/'); }
    bool operator==(const Volume &) const = default;
};

struct PortMapping {
    QString hostAddress; ///< an IPv4 address; empty: all addresses of the node
    quint16 hostPort = 0;
    quint16 containerPort = 0;
    QString protocol; ///< "tcp" or "udp"

    /// "0.0.0.0:8080->80/tcp", as in Container::ports.
    QString text() const;
    bool operator==(const PortMapping &) const = default;
};

struct EnvironmentVariable {
    QString name;
    QString value;
};

struct UserSpec {
    QString user;  ///< a name or a number
    QString group; ///< a name, a number, or empty
};

/// HOST_PATH:PATH[:ro|:rw] or VOLUME_NAME:PATH[:ro|:rw]
Result<Volume> parseVolume(const QString &text);
/// [ADDRESS:]HOST_PORT:PORT[/tcp|/udp]
Result<PortMapping> parsePort(const QString &text);
/// NAME=VALUE. An error never contains the value.
Result<EnvironmentVariable> parseEnvironment(const QString &text);
/// USER[:GROUP]
Result<UserSpec> parseUser(const QString &text);
/// The name of a container or a volume: [A-Za-z0-9][A-Za-z0-9_.-]*. It is safe as a file name.
/// `what` is the subject of the error, such as "container name".
Result<void> checkName(const QString &name, const QString &what);
/// An absolute path without control characters. Returns it without ".", ".." and repeated slashes.
Result<QString> parsePath(const QString &text, const QString &what);
/// `Invalid WHAT "TEXT": PROBLEM.`, with a long text shortened.
tl::unexpected<Error>
invalidValue(const QString &what, const QString &text, const QString &problem);

} // namespace qd::containers
