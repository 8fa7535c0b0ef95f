// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/upgrade/finding.h"

namespace qd::upgrade {

/// What this release's unit engine does with a unit file that the previous one accepted.
Findings checkUnitFile(const QString &name, const QString &text);

} // namespace qd::upgrade
