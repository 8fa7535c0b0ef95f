// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/trash/catalog.h"

namespace qd::trash {

/// Performs the current step of a restore, and stores its outcome: the next step, or why it waits
/// or has failed. Any voter can repeat a step that another has begun.
Task<> advanceRestore(operations::Context context, const Catalog *catalog, QString id);

Task<> forgetObjects(const Catalog *catalog, QStringList uids);

} // namespace qd::trash
