// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/unit_file.h"

namespace qd::unitfile {

/// Warnings about what worked with Docker 0.x or early 1.x and fails today. Each gives today's
/// form.
QList<Problem> checkLegacyDocker(const UnitFile &file);

} // namespace qd::unitfile
