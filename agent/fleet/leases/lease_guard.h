// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/unit_leases.h"

namespace qd::fleet {

/// Ends units whose lease runs out, although the agent may be dead or stopped by then.
class LeaseGuard {
public:
    virtual ~LeaseGuard() = default;
    /// What it knows, also from an agent before this one.
    virtual LeaseEnds ends() const = 0;
    /// From now on these count. False: it does not know of them, or nobody is there who would act.
    virtual bool arm(const LeaseEnds &ends) = 0;
    /// A command for ExecCondition=: it succeeds as long as the unit may be started. Empty: none.
    virtual QString check() const { return {}; }
};

} // namespace qd::fleet
