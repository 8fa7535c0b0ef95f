// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/replica_report.h"

namespace qd::api {
namespace {

using volumes::ReplicaReport;

/// Version 1 spells the states out as flags.
struct StoredReport {
    QString id;
    qint64 epoch = 0;
    QString address = {};
    bool hasData = false;
    bool isUsable = false;
    bool isSuspect = false;
    bool hasDiverged = false;
    bool isConnected = false;
    bool isPeerCurrent = false;
    QString request = {};
    bool isMounted = false;
    bool needsRelease = false;
    int syncPercent = -1;
    qint64 verifiedMs = 0;
    qint64 repairedBytes = 0;
    QString error = {};
    std::optional<qint64> imageBytes = {};
    QD_FIELDS(
        id, epoch, address, hasData, isUsable, isSuspect, hasDiverged, isConnected, isPeerCurrent,
        request, isMounted, needsRelease, syncPercent, verifiedMs, repairedBytes, error, imageBytes)

    // A flag counts only beside the flags that it implies, so a contradiction claims less.
    ReplicaReport::Data data() const
    {
        using enum ReplicaReport::Data;
        return !hasData ? Incomplete : isUsable ? Usable : Complete;
    }
    ReplicaReport::Link link() const
    {
        using enum ReplicaReport::Link;
        if (isConnected)
            return isPeerCurrent ? Mirroring : Connected;
        return hasDiverged ? Diverged : Down;
    }
    ReplicaReport::Mount mount() const
    {
        using enum ReplicaReport::Mount;
        if (isMounted)
            return needsRelease ? Deposed : Mounted;
        return needsRelease ? Held : None;
    }
};

} // namespace

QCborValue Wire<ReplicaReport>::encode(const ReplicaReport &report)
{
    return toMap(StoredReport{
        report.id, report.epoch, report.address, report.hasData(), report.isUsable(),
        report.isSuspect, report.link == ReplicaReport::Link::Diverged, report.isConnected(),
        report.link == ReplicaReport::Link::Mirroring, report.request, report.isMounted(),
        report.needsRelease(), report.syncPercent, report.verifiedMs, report.repairedBytes,
        report.error, report.imageBytes});
}

Result<void>
Wire<ReplicaReport>::decode(ReplicaReport &report, const QCborValue &from, const QString &path)
{
    StoredReport stored;
    QD_TRY(Wire<StoredReport>::decode(stored, from, path));
    report = {stored.id,          stored.epoch,      stored.address,       stored.data(),
              stored.link(),      stored.mount(),    stored.isSuspect,     stored.request,
              stored.syncPercent, stored.verifiedMs, stored.repairedBytes, stored.error,
              stored.imageBytes};
    return {};
}

} // namespace qd::api
