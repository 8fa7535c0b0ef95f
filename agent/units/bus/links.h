// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/bus/wire_types.h"
#include "shared/base/result.h"

/// Symbolic links on disk, of which enabling, masking and linking consist.
namespace qd::units::bus {

/// A file, or a link, wherever that leads.
bool isThere(const QString &path);
/// Where a link leads, as a whole path, without following further; empty when it is no link.
QString linkTarget(const QString &path);
/// A link to /dev/null, or a file without a byte.
bool isMask(const QString &path);

/// Makes a link unless it is there already. With `force` another link is replaced, never a file.
Result<void>
makeLink(const QString &path, const QString &target, bool force, QList<FileChange> &changes);
/// A file, or a link but not what it leads to.
bool removePath(const QString &path, QList<FileChange> &changes);

} // namespace qd::units::bus
