// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/adoption/data_plan.h"
#include "console/client/app_transfers/project.h"

namespace qd::adoption {

/// Carries out a DataPlan. A claim is *provisional* from create() until keep(): no service has
/// used it, so it has nothing that Docker lacks.
struct Claims {
    kubeclient::Client client;
    QString ns;
    DataPlan plan = {};

    /// The names of the plan's claims that exist and are not provisional.
    Task<QStringList> kept() const;
    /// A sentence for each source that has ACLs or other extended attributes, which no copy keeps.
    Task<QStringList> lostAttributes() const;
    /// Replaces provisional claims with empty ones, and checks that the files can be read and fit.
    /// kept() must be empty.
    Task<> create() const;
    /// Docker's containers must be stopped.
    Task<> fill(project::Progress progress) const;
    Task<> keep() const;
    /// Moves the plan's claims to the trash, and waits until they are gone.
    Task<> discard() const;
};

} // namespace qd::adoption
