// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/cluster_state.h"

#include <optional>

/// The cluster as fleetd's API shows it: JSON, the names in alphabetical order, what is empty left
/// out (peer-contracts.md 3.2).
namespace qd::fleet::v1 {

/// {"machines":[...],"nextPageToken":...}
QByteArray machinesJson(const ClusterState &state, int page);

/// {"units":[...],"nextPageToken":...}; `{}` without any.
QByteArray unitsJson(const ClusterState &state, int page);
/// Nothing: there is none of that name. `wasJustStopped`: see RecentStops.
std::optional<QByteArray>
unitJson(const ClusterState &state, const QString &name, bool wasJustStopped = false);

/// Which states are wanted; empty: any.
struct StateFilter {
    QString unit;
    QString machineId;
};
/// {"states":[...],"nextPageToken":...}
QByteArray statesJson(const ClusterState &state, const StateFilter &filter, int page);
/// Where the unit is scheduled; of a global one some machine's.
std::optional<QByteArray> stateJson(const ClusterState &state, const QString &name);

} // namespace qd::fleet::v1
