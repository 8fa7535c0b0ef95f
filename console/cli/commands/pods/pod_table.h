// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

namespace qd::cli {

/// The table of `pod list`.
void printPods(Invocation &run, const QList<QJsonObject> &pods);

} // namespace qd::cli
