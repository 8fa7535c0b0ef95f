// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_transfers/project.h"

namespace qd::project {

/// Imports an archive with one image as `name`. Returns warnings. `progress` must not be empty.
Task<QStringList>
importImage(session::Client &session, QString archive, QString name, Progress progress);

} // namespace qd::project
