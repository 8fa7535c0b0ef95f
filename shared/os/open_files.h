// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd {

/// Raises the process's limit of open files as far as it may go without privileges: each client,
/// watcher and service holds one, and the usual limit is 1,024. The kernel's table of them is made
/// large at once, too. To be called before there are threads. Errors: code::io, the limit stays.
Result<void> makeRoomForOpenFiles();

} // namespace qd
