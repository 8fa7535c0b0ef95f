// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// One of a node's two system partitions.
struct SystemSlot {
    Q_GADGET
    Q_PROPERTY(QString label MEMBER label)
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(qint32 priority MEMBER priority)
    Q_PROPERTY(qint32 tries MEMBER tries)
    Q_PROPERTY(bool successful MEMBER successful)
    Q_PROPERTY(bool running MEMBER running)
    Q_PROPERTY(bool next MEMBER next)
    Q_PROPERTY(qint64 sizeBytes MEMBER sizeBytes)

public:
    QString label;   ///< "USR-A" or "USR-B"
    QString version; ///< empty: the slot holds no complete release
    qint32 priority = 0;
    qint32 tries = 0;
    bool successful = false;
    bool running = false;
    bool next = false; ///< the next boot uses it
    qint64 sizeBytes = 0;

    bool operator==(const SystemSlot &) const = default;
};

/// The update state of one node. Collection `nodeUpdates`, key `id`.
struct NodeUpdate {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(bool stale MEMBER stale)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(QString board MEMBER board)
    Q_PROPERTY(QString newVersion MEMBER newVersion)
    Q_PROPERTY(qint64 doneBytes MEMBER doneBytes)
    Q_PROPERTY(qint64 totalBytes MEMBER totalBytes)
    Q_PROPERTY(QDateTime lastCheck MEMBER lastCheck)
    Q_PROPERTY(QDateTime nextCheck MEMBER nextCheck)
    Q_PROPERTY(QString group MEMBER group)
    Q_PROPERTY(QString server MEMBER server)
    Q_PROPERTY(QString strategy MEMBER strategy)
    Q_PROPERTY(QString windowStart MEMBER windowStart)
    Q_PROPERTY(QString windowLength MEMBER windowLength)
    Q_PROPERTY(QString lockGroup MEMBER lockGroup)
    Q_PROPERTY(QList<qd::SystemSlot> partitions MEMBER partitions)
    Q_PROPERTY(QStringList skippedVersions MEMBER skippedVersions)

public:
    enum class State {
        Idle,     ///< it has not checked yet
        UpToDate, ///< the server offers nothing newer
        Waiting,  ///< the rollout policy holds a release back
        Checking,
        Downloading,
        Finalizing,
        NeedReboot,
        Rebooting, ///< it holds the reboot lock
        Verifying, ///< the new version runs, but is not marked successful yet
        RolledBack,
        Failed,
        ServerUnreachable,
        Stopped,  ///< update-engine.service is stopped
        Packages, ///< the node has no slots, and no package release applies to it
    };
    Q_ENUM(State)

    QString id;   ///< machine ID
    QString node; ///< likewise
    QString nodeName;
    bool stale = false; ///< the node is unreachable; this is the last known state
    State state = State::Idle;
    QString reason;     ///< why the node is in this state, or why it has not updated yet
    QString version;    ///< of the running system
    QString board;      ///< the kind of release that the node follows; empty: none
    QString newVersion; ///< being installed, staged, or rolled back from
    qint64 doneBytes = 0;
    qint64 totalBytes = 0;
    QDateTime lastCheck; ///< invalid: never
    QDateTime nextCheck;
    QString group;
    QString server;       ///< empty: the cluster's own
    QString strategy;     ///< "best-effort", "etcd-lock", "reboot" or "off"
    QString windowStart;  ///< "HH:MM" or "Ddd HH:MM"; empty: any time
    QString windowLength; ///< such as "1h30m"
    QString lockGroup;
    QList<SystemSlot> partitions;
    QStringList skippedVersions; ///< failed or rolled back on this node, and not installed again

    bool operator==(const NodeUpdate &) const = default;
};

} // namespace qd
