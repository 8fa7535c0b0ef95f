// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/settings.h"

#include <QString>
#include <optional>
#include <sys/types.h>

namespace qd::units {

/// Writes a unit's credentials (LoadCredential=, SetCredential=) into `folder`, which only their
/// owner may read, in place of what was there. False when one that must be there is not, or cannot
/// be written.
bool writeCredentials(
    const QString &folder, const QList<Credential> &credentials, uid_t uid, gid_t gid);

} // namespace qd::units
