// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/unit.h"
#include "shared/protocol/model/unit_text.h"

namespace qd::session {

/// What a node's engine would say of `text` as the whole file of a unit (`full`), or as the drop-in
/// that `systemctl edit` writes. `files`: what the unit is made of now. Pure.
QList<UnitDiagnostic>
checkEdit(const QString &unit, const QString &text, bool full, const QList<UnitText> &files);

} // namespace qd::session
