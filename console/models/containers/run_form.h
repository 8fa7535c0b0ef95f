// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/containers.h"

#include <QVariantMap>

namespace qd::models {

/// Converts the texts of the Run dialog into a request. `command`, `ports`, `volumes` and
/// `environment` are lists, `memory` is in MiB and `cpus` in cores. The agent checks the rest.
Result<api::ContainerRun> parseRunForm(const QVariantMap &form);

} // namespace qd::models
