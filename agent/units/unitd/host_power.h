// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QString>

namespace qd::units {

/// Passes a power request to the host's service manager, and blocks until it is accepted. `request`
/// has the format of the --power pipe, such as "reboot-immediate" or "poweroff 3".
Result<void> requestHostPower(const QString &systemctl, const QString &request);

} // namespace qd::units
