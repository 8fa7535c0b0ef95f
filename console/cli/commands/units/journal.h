// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

namespace qd::cli {

/// Does what `qdctl journal` does, with `units` added to those of its options.
void printJournal(Invocation &run, const QStringList &units);

} // namespace qd::cli
