// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// The restore drill of an application. Collection `backupDrills`, key `name`.
struct BackupDrill {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QString schedule MEMBER schedule)
    Q_PROPERTY(QDateTime nextRun MEMBER nextRun)
    Q_PROPERTY(QDateTime lastSuccess MEMBER lastSuccess)
    Q_PROPERTY(QString backup MEMBER backup)
    Q_PROPERTY(QString error MEMBER error)
    Q_PROPERTY(QStringList notes MEMBER notes)

public:
    QString name; ///< "NAMESPACE" or "NAMESPACE/APPLICATION"
    /// "idle", "passed" or "failed"; during a run, "waiting", "restoring", "starting" or "deleting"
    QString state;
    QString message;  ///< such as "Restored and started on 2026-12-28, from the backup ID"
    QString schedule; ///< a calendar event of systemd; empty: none
    QDateTime nextRun;
    QDateTime lastSuccess;
    QString backup;    ///< the ID of the one that last started
    QString error;     ///< of the last run
    QStringList notes; ///< how the last copy differed from the application

    bool operator==(const BackupDrill &) const = default;
};

} // namespace qd
