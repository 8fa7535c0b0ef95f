// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/unit_file.h"

/// What the cluster and its clients both know of the section [X-Fleet] (F39, F40).
namespace qd::unitfile {

/// The name of an option as it is spelled now: Conflicts for X-Conflicts.
QString modernFleetKey(const QString &key);

/// What fleet takes for true.
bool isFleetYes(const QString &value);

/// Whether it says `Global=true`; as all values of the section that may stand in quotes.
bool isGlobal(const UnitFile &file);

/// Warnings of old spellings, and of what `Global=true` makes void.
QList<Problem> checkFleetSection(const QString &unitName, const UnitFile &file);

/// Why later versions of fleet refuse a global unit that asks for a place, in their words; empty:
/// they do not.
QString strictRefusal(const UnitFile &file);

} // namespace qd::unitfile
