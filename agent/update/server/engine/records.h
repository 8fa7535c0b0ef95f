// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/wire.h"
#include "shared/protocol/model/release.h"

/// What the update server keeps in the store. Times are milliseconds since 1970.
namespace qd::update::server {

inline constexpr int kRecordFormat = 1;
inline constexpr qsizetype kMaxRecordBytes = 1 << 20;

inline const QStringList kBuiltInChannels{"alpha", "beta", "stable"};
inline const QString kNativeFormat = QStringLiteral("quarterdeck");
inline const QString kDeltaFormat = QStringLiteral("delta");
inline const QString kCrauFormat = QStringLiteral("crau");
inline const QString kDefaultCrauBoard = QStringLiteral("amd64-usr");

struct ReleaseRecord {
    QString version;
    QString board;
    QString format;
    qint64 sizeBytes = 0;
    QString sha256; ///< in hexadecimal; also the name of the file
    QString sha1;
    qint64 publishedMs = 0;
    QString notes;
    QStringList components;
    QStringList copies; ///< machine IDs
    QD_FIELDS(
        version, board, format, sizeBytes, sha256, sha1, publishedMs, notes, components, copies)
    bool operator==(const ReleaseRecord &) const = default;
};

/// The update server from which a channel takes its versions.
struct Upstream {
    QString url;
    QString seed; ///< of the machine IDs that the cluster has there
    qint64 setMs = 0;
    QString error; ///< of the last check
    QD_FIELDS(url, seed, setMs, error)
    bool operator==(const Upstream &) const = default;
};

struct ChannelRecord {
    QString name;
    QString next;
    QString version;
    QString previousVersion;
    qint64 updatedMs = 0;
    std::optional<Upstream> upstream;
    QD_FIELDS(name, next, version, previousVersion, updatedMs, upstream)
    bool operator==(const ChannelRecord &) const = default;
};

struct GroupRecord {
    QString name;
    QString channel;
    QString pinnedVersion;
    bool allowDowngrade = false;
    bool isPaused = false;
    RolloutPolicy policy;
    QString targetVersion;
    qint64 rollout = 0; ///< increases whenever the target version changes
    QD_FIELDS(
        name, channel, pinnedVersion, allowDowngrade, isPaused, policy, targetVersion, rollout)
    bool operator==(const GroupRecord &) const = default;
};

/// Everything that operators change. The defaults apply while its key does not exist.
struct Catalog {
    qint64 lastRollout = 0;
    QList<ReleaseRecord> releases;
    QList<ChannelRecord> channels = {{"alpha", "beta"}, {"beta", "stable"}, {"stable"}};
    QList<GroupRecord> groups = {{"alpha", "alpha"}, {"beta", "beta"}, {"stable", "stable"}};
    QD_FIELDS(lastRollout, releases, channels, groups)
    bool operator==(const Catalog &) const = default;
};

namespace status {
inline const QString granted = QStringLiteral("granted");
inline const QString downloading = QStringLiteral("downloading");
inline const QString installed = QStringLiteral("installed");
inline const QString failed = QStringLiteral("failed");
inline const QString rolledBack = QStringLiteral("rolled-back");
} // namespace status

/// One machine's permission to install a rollout's version, and how far it got.
struct Grant {
    QString machineId;
    QString name;
    QString status;
    qint64 timeMs = 0; ///< of the last progress
    bool isCanary = false;
    QString bootId;
    QString message;
    bool isAcknowledged = false; ///< a failure that no longer counts towards a halt
    QD_FIELDS(machineId, name, status, timeMs, isCanary, bootId, message, isAcknowledged)
    bool operator==(const Grant &) const = default;
};

/// The `haltReason` of a cancelled rollout. It is stored, so do not change it.
inline const QString kCancelledReason = QStringLiteral("an operator cancelled it");

/// A group's latest rollout. A machine that has succeeded is only counted.
struct Ledger {
    qint64 rollout = 0;
    QString version;
    qint64 startedMs = 0;
    int succeeded = 0;
    QString haltReason;
    bool isComplete = false; ///< the completion has been reported
    QList<Grant> grants;     ///< in flight
    QList<Grant> failures;
    QList<qint64> startsMs; ///< of the latest grants, also of earlier rollouts
    QD_FIELDS(
        rollout, version, startedMs, succeeded, haltReason, isComplete, grants, failures, startsMs)
    bool operator==(const Ledger &) const = default;
};

struct Instance {
    QString machineId;
    QString name;
    QString group;
    QString board;
    QString version;
    QStringList skippedVersions;
    QString previousVersion;
    qint64 seenMs = 0; ///< when the record was written
    QD_FIELDS(machineId, name, group, board, version, skippedVersions, previousVersion, seenMs)
    bool operator==(const Instance &) const = default;
};

struct Sample {
    qint64 timeMs = 0;
    QList<VersionCount> members;
    QList<VersionCount> external;
    QD_FIELDS(timeMs, members, external)
    bool operator==(const Sample &) const = default;
};

struct History {
    QList<Sample> samples;
    QD_FIELDS(samples)
    bool operator==(const History &) const = default;
};

/// Members and anonymous HTTP callers have separate records, so neither affects the other.
enum class Origin { Member, External };

struct Population {
    QMap<QString, Ledger> ledgers;     ///< by group
    QMap<QString, Instance> instances; ///< by machine ID
};

struct State {
    Catalog catalog;
    Population members;
    Population external;
    History history;

    const Population &of(Origin origin) const
    {
        return origin == Origin::Member ? members : external;
    }
};

/// The first item whose `field` is `value`, or null.
template <class List, class Item>
auto *findBy(List &list, QString Item::*field, const QString &value)
{
    const auto found = std::ranges::find(list, value, field);
    return found == list.end() ? nullptr : &*found;
}

const ReleaseRecord *
findRelease(const Catalog &catalog, const QString &board, const QString &version);
/// Whether there is a release, or an upstream server that may bring one.
bool isInUse(const Catalog &catalog);
/// The FILE of a board of the form BOARD+FILE.gz; otherwise empty.
QString extraFileName(const QString &board);

QByteArray encodeFields(QCborMap fields);
/// Errors: code::corrupt, code::limit, and code::unsupported for a later format.
Result<QCborMap> decodeFields(const QByteArray &json);

template <class Record>
QByteArray encodeRecord(const Record &record)
{
    return encodeFields(api::toMap(record));
}

/// An empty value stands for a missing key, and gives the defaults.
template <class Record>
Result<Record> decodeRecord(const QByteArray &json)
{
    if (json.isEmpty())
        return Record();
    return decodeFields(json).and_then(
        [](const QCborMap &fields) { return api::fromCbor<Record>(fields); });
}

} // namespace qd::update::server
