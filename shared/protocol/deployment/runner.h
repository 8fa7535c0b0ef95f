// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

namespace qd::deploy {

/// Attempts the next step until the state has changed, or at most once unless `waits`. The task
/// never fails. It may be cancelled at any point, and repeated with the same state.
Task<Execution> advance(Target *target, Order order, Execution run, bool waits);

/// Step::Pull. It also notes which pods and images are in use.
Task<> pullImages(Target *target, Order order, Execution *run);

/// The end of Step::Pull. It refuses an image that cannot open its data, and prepares an upgrade.
Task<> checkDatabases(Target *target, Order order, Execution *run);
/// Step::Pull of a script: the same check, with the images that a start or restart would get.
Task<bool> checkBeforeStart(Target *target, QList<Change> workloads, Execution run);
/// Step::Pull of a load. It fails with kNoCopy if the workload's data cannot be copied.
Task<bool> prepareLoad(Target *target, Order order, QJsonObject workload, Execution *run);
/// Step::Convert; false while it has to wait.
Task<bool> convertDatabase(Target *target, Execution *run);

/// Short, because a record lists many.
inline QString podIdOf(const QJsonObject &pod)
{
    return kube::stringAt(pod, "metadata.uid").right(8);
}

} // namespace qd::deploy
