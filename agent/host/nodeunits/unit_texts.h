// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/model/unit_text.h"

#include <QList>
#include <QStringList>
#include <QVariantMap>

/// The files of a node's units, as `systemctl cat` and `systemctl edit` see them.
namespace qd::nodeunits {

/// Where systemctl puts what an administrator writes: the first folder of the engine's UnitPath
/// that outlives a boot and is not the engine's own. Empty: there is none. Pure.
QString administratorsFolder(const QStringList &unitPath);

/// The files that an edit writes, for a unit in that folder.
QString overridePath(const QString &folder, const QString &unit);
QString fullPath(const QString &folder, const QString &unit);

/// A file with its sum; without a sum when it is not there. Errors: code::io, code::limit (more
/// than 256 KiB).
Result<UnitText> readText(const QString &path);
/// The unit file and its drop-ins in the order in which they count, by the unit's properties.
Result<QList<UnitText>> readTexts(const QVariantMap &properties);

/// Writes the file whole, or not at all. An empty text removes it, and its folder when that is
/// empty then. `sum`: of the file as the writer knew it; code::conflict when it is another now,
/// or a mask. An existing file keeps its owner and mode; a new one gets 0644, or 0600 with
/// `isPrivate`.
Result<UnitText>
writeText(const QString &path, const QString &text, const QString &sum, bool isPrivate = false);

} // namespace qd::nodeunits
