// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::workers {

/// Whether a worker serves the method or collection of this name. It serves only those that concern
/// its own node, because it would answer any other from a partial copy of the store.
Result<void> checkServedByWorker(const QString &name);

} // namespace qd::workers
