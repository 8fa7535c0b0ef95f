// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/registry.h"

namespace qd::fleetctl {

struct JournalWish {
    int lines = 10; ///< of the newest
    bool follow = false;
    QString output; ///< a form of journalctl; empty: its own
    bool asRoot = false;
};

/// A way to what only a unit's own machine can tell.
class UnitView {
public:
    virtual ~UnitView() = default;
    /// Prints what `systemctl status` says there; the exit status.
    virtual int status(const StoredUnit &unit) = 0;
    /// The same of journalctl.
    virtual int journal(const StoredUnit &unit, const JournalWish &wish) = 0;
};

} // namespace qd::fleetctl
