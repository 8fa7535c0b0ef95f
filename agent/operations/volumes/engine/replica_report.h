// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::volumes {

inline constexpr api::RecordFormat kReplicaFormat{"a volume's copy", 1, 4 << 10};
inline constexpr int kMaxReplicatedVolumes = 1'000;
inline constexpr int kFirstReplicationPort = 17'000;

/// What a node stores about its copy of a replicated volume.
struct ReplicaReport {
    QString id;
    qint64 epoch = 0;
    QString address = {};
    bool hasData = false;     ///< complete, but possibly outdated
    bool isUsable = false;    ///< it could serve alone if the record says that it is current
    bool isSuspect = false;   ///< its disk has failed, and it has not been compared since
    bool hasDiverged = false; ///< it has writes that the primary lacks
    bool isConnected = false;
    bool isPeerCurrent = false; ///< and this node acknowledges no write without it
    QString request = {};       ///< a random token: the primary asks to write alone
    bool isMounted = false;
    bool needsRelease = false; ///< pods hold a file system that has failed
    int syncPercent = -1;      ///< -1 unless it is resynchronising
    qint64 verifiedMs = 0;
    qint64 repairedBytes = 0; ///< that differed in the last comparison
    QString error = {};
    QD_FIELDS(
        id, epoch, address, hasData, isUsable, isSuspect, hasDiverged, isConnected, isPeerCurrent,
        request, isMounted, needsRelease, syncPercent, verifiedMs, repairedBytes, error)

    bool operator==(const ReplicaReport &) const = default;
};

/// The name of a report or of a shared secret among those of all nodes.
inline QString replicaName(const QString &machineId, const QString &volume)
{
    return machineId + "/replicas/" + volume;
}

inline QString reportDirectory(const QString &machineId)
{
    return QString(operations::kNodeRoot) + u'/' + machineId + "/replicas";
}

inline QString secretDirectory(const QString &machineId)
{
    return QString(operations::kNodeSecretRoot) + u'/' + machineId + "/replicas";
}

} // namespace qd::volumes
