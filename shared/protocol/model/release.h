// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// An OEM or system extension of Flatcar is a release whose board is BOARD+FILE, such as
/// "amd64-usr+oem-qemu.gz". It is stored and copied like any other.
inline constexpr QChar kExtraFileSeparator = u'+';

/// The board of a package release, and of the nodes that install it with apt.
inline constexpr QLatin1String kPackageBoard("quarterdeck-apt");

/// A group may have both package and image nodes, and a version for only one kind. Whether a
/// version with these boards is for the other kind; if not, a node without its file is left behind.
inline bool isForOtherNodes(const QString &nodeBoard, const QStringList &boards)
{
    return !boards.isEmpty() && !boards.contains(nodeBoard) &&
           (nodeBoard == kPackageBoard || boards == QStringList{kPackageBoard});
}

/// A published release. Collection `releases`, key `id`.
struct Release {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(QString board MEMBER board)
    Q_PROPERTY(QString format MEMBER format)
    Q_PROPERTY(qint64 sizeBytes MEMBER sizeBytes)
    Q_PROPERTY(QString sha256 MEMBER sha256)
    Q_PROPERTY(QDateTime published MEMBER published)
    Q_PROPERTY(QString notes MEMBER notes)
    Q_PROPERTY(QStringList components MEMBER components)
    Q_PROPERTY(QStringList copies MEMBER copies)
    Q_PROPERTY(QStringList channels MEMBER channels)
    Q_PROPERTY(QString warning MEMBER warning)

public:
    QString id; ///< board and version
    QString version;
    QString board;
    QString format;       ///< "quarterdeck", "delta", "apt", or "crau" for Flatcar and CoreOS
    qint64 sizeBytes = 0; ///< of the file
    QString sha256;       ///< of the file, in hexadecimal
    QDateTime published;
    QString notes;
    QStringList components; ///< each "NAME VERSION"
    QStringList copies;     ///< the names of the nodes that store the file
    QStringList channels;   ///< whose current version it is
    QString warning;        ///< such as too few copies; empty: none

    bool operator==(const Release &) const = default;
};

/// A name for the version that its groups should run. Collection `updateChannels`, key `name`.
struct UpdateChannel {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(QString previousVersion MEMBER previousVersion)
    Q_PROPERTY(QDateTime updated MEMBER updated)
    Q_PROPERTY(QString next MEMBER next)
    Q_PROPERTY(bool builtIn MEMBER builtIn)
    Q_PROPERTY(QString failure MEMBER failure)
    Q_PROPERTY(QString upstream MEMBER upstream)
    Q_PROPERTY(QString upstreamError MEMBER upstreamError)

public:
    QString name;
    QString version; ///< empty: nothing is published
    QString previousVersion;
    QDateTime updated;
    QString next; ///< the channel that it promotes to; empty: none
    bool builtIn = false;
    QString failure;       ///< why promoting its version needs `force`; empty: it does not
    QString upstream;      ///< the URL of the update server that it follows; empty: none
    QString upstreamError; ///< why the last check of that server failed

    bool operator==(const UpdateChannel &) const = default;
};

/// How fast a group receives a release.
struct RolloutPolicy {
    Q_GADGET
    Q_PROPERTY(qint32 canary MEMBER canary)
    Q_PROPERTY(qint32 maxParallel MEMBER maxParallel)
    Q_PROPERTY(qint32 maxPerPeriod MEMBER maxPerPeriod)
    Q_PROPERTY(qint32 periodSeconds MEMBER periodSeconds)
    Q_PROPERTY(bool officeHours MEMBER officeHours)
    Q_PROPERTY(QString timeZone MEMBER timeZone)
    Q_PROPERTY(qint32 maxFailures MEMBER maxFailures)
    Q_PROPERTY(qint32 timeoutSeconds MEMBER timeoutSeconds)

public:
    qint32 canary = 1;       ///< this many nodes must succeed before any other starts
    qint32 maxParallel = 10; ///< in flight at once; 0: no limit
    qint32 maxPerPeriod = 0; ///< started in any period; 0: no limit
    qint32 periodSeconds = 3600;
    bool officeHours = false;     ///< start only Monday to Friday, 09:00 to 17:00
    QString timeZone;             ///< of the office hours, by IANA name; empty: UTC
    qint32 maxFailures = 1;       ///< the rollout halts at this many; 0: never, except for a canary
    qint32 timeoutSeconds = 3600; ///< a node that reports no progress for this long has failed

    bool operator==(const RolloutPolicy &) const = default;
};

/// The nodes that share a GROUP setting, and their rollout. Collection `updateGroups`, key `name`.
struct UpdateGroup {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString channel MEMBER channel)
    Q_PROPERTY(QString pinnedVersion MEMBER pinnedVersion)
    Q_PROPERTY(bool allowDowngrade MEMBER allowDowngrade)
    Q_PROPERTY(RolloutPolicy policy MEMBER policy)
    Q_PROPERTY(QString targetVersion MEMBER targetVersion)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(QDateTime started MEMBER started)
    Q_PROPERTY(qint32 instances MEMBER instances)
    Q_PROPERTY(qint32 updated MEMBER updated)
    Q_PROPERTY(qint32 inFlight MEMBER inFlight)
    Q_PROPERTY(qint32 failed MEMBER failed)
    Q_PROPERTY(bool cancelled MEMBER cancelled)

public:
    enum class State { Idle, Rolling, Paused, Halted, Complete };
    Q_ENUM(State)

    QString name; ///< Omaha's track
    QString channel;
    QString pinnedVersion;       ///< overrides the channel's
    bool allowDowngrade = false; ///< to the pinned version
    RolloutPolicy policy;
    QString targetVersion; ///< the pinned version, or else the channel's
    State state = State::Idle;
    QString reason; ///< of the state, such as the failure that halted the rollout
    QDateTime started;
    qint32 instances = 0;
    qint32 updated = 0; ///< that run the target version
    qint32 inFlight = 0;
    qint32 failed = 0;
    bool cancelled = false; ///< by an operator; the state is Idle

    bool operator==(const UpdateGroup &) const = default;
};

/// A machine that has asked the update server. Collection `updateInstances`, key `id`.
struct UpdateInstance {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString machineId MEMBER machineId)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(bool member MEMBER member)
    Q_PROPERTY(QString group MEMBER group)
    Q_PROPERTY(QString board MEMBER board)
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(QString targetVersion MEMBER targetVersion)
    Q_PROPERTY(QString status MEMBER status)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QDateTime lastSeen MEMBER lastSeen)

public:
    QString id;
    QString machineId;
    QString name; ///< of a member; of another machine, "ADDRESS" or "ALIAS (ADDRESS)"
    bool member = false;
    QString group;
    QString board;
    QString version;
    QString targetVersion; ///< that it was last granted
    QString status; ///< idle, granted, downloading, installed, complete, failed or rolled-back
    QString message;
    QDateTime lastSeen;

    bool operator==(const UpdateInstance &) const = default;
};

/// The number of machines that run one version.
struct VersionCount {
    Q_GADGET
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(qint32 count MEMBER count)

public:
    QString version;
    qint32 count = 0;

    bool operator==(const VersionCount &) const = default;
};

/// The versions that ran from one moment on. Collection `versionHistory`, key `id`.
struct VersionSample {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QDateTime time MEMBER time)
    Q_PROPERTY(QList<qd::VersionCount> counts MEMBER counts)

public:
    QString id;
    QDateTime time;
    QList<VersionCount> counts;

    bool operator==(const VersionSample &) const = default;
};

} // namespace qd
