// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

/// Which volumes a backup holds, and how they are prepared. Pure.
namespace qd::backup {

/// "NAMESPACE/CLAIM", or the name of a volume that has no claim.
QString claimNameOf(const kube::Object &volume);
QString machineOf(const kube::Object &volume);
/// `choice` is State::volumes.
std::vector<kube::ObjectPtr> chosenVolumes(const kube::State &state, const QString &choice);
/// The claims that `choice` includes, but whose data only a CSI driver has.
QStringList omittedClaims(const kube::State &state, const QString &choice);
/// Whether the volume belongs to a restored cluster and has no data yet. It may be null.
bool awaitsData(const kube::ObjectPtr &volume);

/// What the annotations of a pod request for one of its volumes.
struct Hook {
    kube::ObjectPtr pod; ///< null: there is no hook
    QString container;
    QString before;
    QString after;
    QString directory; ///< in the volume, which is saved in place of its root; empty: the root
};
Result<Hook> hookFor(const kube::State &state, const kube::Object &volume);

} // namespace qd::backup
