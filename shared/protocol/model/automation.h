// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// A script that runs in the cluster. Collection `automations`, key `name`.
struct Automation {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(bool paused MEMBER paused)
    Q_PROPERTY(QString trigger MEMBER trigger)
    Q_PROPERTY(QString file MEMBER file)
    Q_PROPERTY(QString role MEMBER role)
    Q_PROPERTY(QString creator MEMBER creator)
    Q_PROPERTY(QStringList permissions MEMBER permissions)
    Q_PROPERTY(QStringList secrets MEMBER secrets)
    Q_PROPERTY(QDateTime lastRun MEMBER lastRun)
    Q_PROPERTY(QDateTime nextRun MEMBER nextRun)

public:
    QString name;
    QString state;   ///< "idle", "queued", "running", "paused", "failed" or "missed"
    QString message; ///< why a run failed or was missed
    bool paused = false;
    QString trigger; ///< such as "schedule 03:00", "on unit.failed", "always" or "manual"
    QString file;
    QString role;
    QString creator;
    QStringList permissions; ///< such as "net=example.org"
    QStringList secrets;     ///< each "NAMESPACE/NAME"
    QDateTime lastRun;
    QDateTime nextRun;

    bool operator==(const Automation &) const = default;
};

/// One run of an automation. Collection `automationRuns`, key `id`.
struct AutomationRun {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(qint64 number MEMBER number)
    Q_PROPERTY(qint32 attempt MEMBER attempt)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QString trigger MEMBER trigger)
    Q_PROPERTY(QString event MEMBER event)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(QDateTime due MEMBER due)
    Q_PROPERTY(QDateTime started MEMBER started)
    Q_PROPERTY(QDateTime finished MEMBER finished)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QString output MEMBER output)

public:
    QString id; ///< "NAME/NUMBER"
    QString name;
    qint64 number = 0;
    qint32 attempt = 1;
    QString state;   ///< "queued", "running", "succeeded", "failed", "interrupted" or "cancelled"
    QString trigger; ///< "schedule", "event", "always" or "manual"
    QString event;   ///< the event that triggered it, in JSON
    QString nodeName;
    QDateTime due; ///< the earliest start
    QDateTime started;
    QDateTime finished;
    QString message; ///< why it, or its previous attempt, did not succeed
    QString output;  ///< the end of its output, once it has finished

    bool operator==(const AutomationRun &) const = default;
};

} // namespace qd
