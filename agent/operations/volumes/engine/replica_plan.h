// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/failover.h"
#include "agent/operations/volumes/engine/move_plan.h"
#include "agent/operations/volumes/engine/replica_report.h"

/// What the leader does next about the replicated volumes.
namespace qd::volumes {

/// By replicaName().
using ReplicaReports = QMap<QString, ReplicaReport>;

/// A volume's two reports, each only if it is of the record's epoch.
struct Sides {
    std::optional<ReplicaReport> primary;
    std::optional<ReplicaReport> peer;

    static Sides of(const kube::Object &volume, const ReplicaReports &reports);
};

/// What one leader has seen. The next one starts afresh.
struct ArbiterMemory {
    struct Probe {
        Result<qint64> freeBytes;
        qint64 timeMs = 0;
    };
    struct Watch {
        qint64 epoch = -1;
        qint64 stepMs = 0;
        qint64 failingMs = 0; ///< how long the peer has had a reason to take over
        qint64 awayMs = 0;    ///< how long it has been neither current nor catching up
        std::optional<qint64> deletedInEpoch;
    };
    QHash<QString, Probe> probes;  ///< by machine ID
    QHash<QString, Watch> watches; ///< by volume
};

struct ReplicaInput {
    ReplicaReports reports;
    qint64 nowMs = 0; ///< monotonic
    TargetChoice::AddUnits addUnits;
    fleet::Policy policy = fleet::Policy::Spread;
};

struct ReplicaPlan {
    QList<PlaceWrite> writes;                 ///< independent of each other
    QMap<QString, kube::ObjectPtr> stalePods; ///< by UID; to be deleted at once
    QSet<QString> probes;                     ///< machine IDs
    bool isWaiting = false;                   ///< the passing of time may change it
};

ReplicaPlan
planReplicas(const kube::State &state, const ReplicaInput &input, ArbiterMemory &memory);

/// Continues with a copy that may lack acknowledged writes. The other one is fenced.
/// `isRemoved`: the primary is no longer a member, whatever its Node object still says.
Result<void> acceptLoss(
    const kube::State &state, const Sides &sides, kube::kinds::VolumePlace &place,
    bool isRemoved = false);

/// Whether the Node exists, and no label keeps copies off it.
bool holdsCopies(const kube::ObjectPtr &node);
/// Whether the machine is the reachable node of this name.
bool isAvailable(const kube::State &state, const QString &node, const QString &machineId);

} // namespace qd::volumes
