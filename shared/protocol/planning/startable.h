// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

#include <QSet>

/// What cannot start must stop nothing. The server accepts a workload whose pods it will refuse,
/// and a Service whose port is taken, so the plan looks for both.
///
/// These fail only on evidence. They skip what the user may not read or try, and write nothing.
namespace qd::deploy {

/// Whether a controller will create pods from a new template. A bare pod has its own dry run.
inline bool startsPods(const Change &change)
{
    return restartsPods(change) && kube::stringAt(change.object, "kind") != u"Pod" &&
           kube::integerAt(change.after, "spec.replicas", 1) > 0;
}

/// Creates one pod of each new template as a dry run.
Task<> checkPodsAreAdmitted(Target *cluster, Plan plan);
/// A node of 0.5 starts no pod with a setting of compose_runtime.h. Any node counts, because a
/// leader of 0.5 gives a service that lends its volumes a second claim.
Task<> checkNodesKnowSettings(Target *cluster, Plan plan);
/// Of the ports that the plan newly takes on the nodes.
Task<> checkPortsAreFree(Target *cluster, Plan plan);

/// Of an Ingress; empty for any other object.
QSet<QString> hostsOf(const QJsonObject &object);
/// The hosts that the plan adds, and that the ingress already serves for another owner. Each has a
/// sentence that names that owner.
Task<kube::StringMap> findTakenHosts(Target *cluster, Plan plan);

} // namespace qd::deploy
