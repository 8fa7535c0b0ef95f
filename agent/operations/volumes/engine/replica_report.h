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
    /// From worst to best.
    enum class Data {
        Incomplete, ///< new, catching up, or without a disk
        Complete,   ///< but possibly outdated, so only an admin can choose it
        Usable,     ///< it could serve alone if the record says that it is current
    };
    enum class Link {
        Down,
        Diverged, ///< down, because this peer has writes that the primary lacks
        Connected,
        Mirroring, ///< the primary's word that it acknowledges no write without its current peer
    };
    enum class Mount {
        None,
        Mounted,
        Deposed, ///< still mounted, on a node that is no longer the primary
        Held,    ///< the file system has failed or is detached, but pods keep it open
    };

    QString id;
    qint64 epoch = 0;
    QString address = {};
    Data data = Data::Incomplete;
    Link link = Link::Down;
    Mount mount = Mount::None;
    bool isSuspect = false; ///< its disk has failed, and it has not been compared since
    QString request = {};   ///< a random token: the primary asks to write alone
    int syncPercent = -1;   ///< -1 unless it is resynchronising
    qint64 verifiedMs = 0;
    qint64 repairedBytes = 0; ///< that differed in the last comparison
    QString error = {};
    /// Only from a primary whose image is not going to have the record's size.
    std::optional<qint64> imageBytes = {};

    bool hasData() const { return data != Data::Incomplete; }
    bool isUsable() const { return data == Data::Usable; }
    bool isConnected() const { return link == Link::Connected || link == Link::Mirroring; }
    bool isMounted() const { return mount == Mount::Mounted || mount == Mount::Deposed; }
    bool needsRelease() const { return mount == Mount::Deposed || mount == Mount::Held; }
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

template <>
struct qd::api::Wire<qd::volumes::ReplicaReport> {
    static QCborValue encode(const volumes::ReplicaReport &report);
    static Result<void>
    decode(volumes::ReplicaReport &report, const QCborValue &from, const QString &path);
};
