// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// A backup at the target. Collection `backups`, key `id`.
struct Backup {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QDateTime created MEMBER created)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(qint64 sizeBytes MEMBER sizeBytes)
    Q_PROPERTY(qint32 keys MEMBER keys)
    Q_PROPERTY(qint32 images MEMBER images)
    Q_PROPERTY(qint32 releases MEMBER releases)
    Q_PROPERTY(QStringList volumes MEMBER volumes)
    Q_PROPERTY(QDateTime verified MEMBER verified)
    Q_PROPERTY(qint64 sequence MEMBER sequence)
    Q_PROPERTY(QStringList inconsistentVolumes MEMBER inconsistentVolumes)

public:
    QString id; ///< its start in UTC, such as "20261228-031500"
    QDateTime created;
    QString state;        ///< "complete", "inconsistent", "incomplete" or "damaged"
    QString message;      ///< what is inconsistent, missing or damaged
    qint64 sizeBytes = 0; ///< before deduplication and compression
    qint32 keys = 0;
    qint32 images = 0;
    qint32 releases = 0;
    QStringList volumes; ///< each "NAMESPACE/CLAIM"
    QDateTime verified;  ///< invalid: never
    qint64 sequence = 0; ///< higher in a later backup, whatever the clocks showed
    /// Those of `volumes` that are restored from it only if the user names it.
    QStringList inconsistentVolumes = {};

    bool operator==(const Backup &) const = default;
};

/// The settings and state of backups. Collection `backupStatus`, key `id`; it has one row.
struct BackupStatus {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString target MEMBER target)
    Q_PROPERTY(QString volumes MEMBER volumes)
    Q_PROPERTY(QString schedule MEMBER schedule)
    Q_PROPERTY(qint32 keepLast MEMBER keepLast)
    Q_PROPERTY(qint32 keepDaily MEMBER keepDaily)
    Q_PROPERTY(qint32 keepWeekly MEMBER keepWeekly)
    Q_PROPERTY(qint32 keepMonthly MEMBER keepMonthly)
    Q_PROPERTY(QDateTime nextRun MEMBER nextRun)
    Q_PROPERTY(QDateTime lastSuccess MEMBER lastSuccess)
    Q_PROPERTY(QString activity MEMBER activity)
    Q_PROPERTY(QString error MEMBER error)
    Q_PROPERTY(QStringList pendingVolumes MEMBER pendingVolumes)

public:
    QString id;       ///< always "backup"
    QString target;   ///< empty: backups are off
    QString volumes;  ///< "all", "annotated" or "none"
    QString schedule; ///< a calendar event of systemd; empty: none
    qint32 keepLast = 0;
    qint32 keepDaily = 0;
    qint32 keepWeekly = 0;
    qint32 keepMonthly = 0;
    QDateTime nextRun;
    QDateTime lastSuccess;
    QString activity;           ///< such as "backup on node-1"; empty: idle
    QString error;              ///< of the last backup or verification
    QStringList pendingVolumes; ///< that await their data, each "NAMESPACE/CLAIM"

    bool operator==(const BackupStatus &) const = default;
};

} // namespace qd
