// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"

namespace qd::enginelink {

/// Serves journal.* from the journal of this node's unit engine, or from journald's.
control::Feature startJournalMethods(const control::FeatureContext &context);

} // namespace qd::enginelink
