// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

namespace qd::scripting {

/// What a script may reach besides the cluster.
struct Permissions {
    QStringList net;   ///< HOST (any port) or HOST:PORT
    QStringList read;  ///< absolute paths, each with everything below it
    QStringList write; ///< the same; it does not include reading
    QStringList env;   ///< names of variables
};

/// One list of Permissions. Its command-line option is "--allow-" and the name.
struct PermissionKind {
    const char *name;
    QStringList Permissions::*list;
};
inline constexpr PermissionKind kNet{"net", &Permissions::net};
inline constexpr PermissionKind kRead{"read", &Permissions::read};
inline constexpr PermissionKind kWrite{"write", &Permissions::write};
inline constexpr PermissionKind kEnv{"env", &Permissions::env};

/// The --allow-* options that grant exactly these permissions.
QStringList permissionArguments(const Permissions &permissions);

/// Compares names and does not resolve them. An invalid entry allows nothing.
bool allowsHost(const QStringList &allowed, const QString &host, int port);
/// All paths are results of resolvePath().
bool allowsPath(const QStringList &allowed, const QString &path);
/// The absolute path with its symbolic links resolved, as far as it exists.
Result<QString> resolvePath(const QString &path);

} // namespace qd::scripting
