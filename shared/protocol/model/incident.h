// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// One way to deal with an incident.
struct IncidentChoice {
    Q_GADGET
    Q_PROPERTY(QString action MEMBER action)
    Q_PROPERTY(QString label MEMBER label)
    Q_PROPERTY(QString effect MEMBER effect)
    Q_PROPERTY(QString command MEMBER command)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString object MEMBER object)
    Q_PROPERTY(bool losesData MEMBER losesData)

public:
    QString action; ///< such as "wait" or "restore"; released ones never change
    QString label;
    QString effect; ///< what it does, and what it loses
    QString command = {};
    QString kind = {}; ///< with `object`, where the console does it; empty: nowhere
    QString object = {};
    bool losesData = false;

    bool operator==(const IncidentChoice &) const = default;
};

/// The health problems that have one cause. Collection `incidents`, key `id`.
struct Incident {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(Severity severity MEMBER severity)
    Q_PROPERTY(QString rule MEMBER rule)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString object MEMBER object)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString summary MEMBER summary)
    Q_PROPERTY(QString cause MEMBER cause)
    Q_PROPERTY(QString remedy MEMBER remedy)
    Q_PROPERTY(QDateTime since MEMBER since)
    Q_PROPERTY(qint32 count MEMBER count)
    Q_PROPERTY(QStringList applications MEMBER applications)
    Q_PROPERTY(QStringList problems MEMBER problems)
    Q_PROPERTY(QList<qd::IncidentChoice> choices MEMBER choices)
    Q_PROPERTY(QStringList phrases MEMBER phrases)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QDateTime until MEMBER until)
    Q_PROPERTY(QStringList sites MEMBER sites)

public:
    /// As in HealthProblem.
    enum class Severity { Unknown, Warning, Error };
    Q_ENUM(Severity)

    QString id;                            ///< stays while its problems come and go
    Severity severity = Severity::Unknown; ///< the worst of its problems
    QString rule; ///< this and the next three are those of its first problem
    QString kind;
    QString object;
    QString node;
    QString summary;
    QString cause;
    QString remedy; ///< empty if it has choices
    QDateTime since;
    qint32 count = 1;                  ///< more in a row that stands for unlisted problems
    QStringList applications;          ///< each "NAMESPACE/NAME"
    QStringList problems;              ///< their IDs; the first is closest to the cause
    QList<qd::IncidentChoice> choices; ///< the safest first
    QStringList phrases;               ///< the templates of its texts, for translation
    QString state = {};                ///< as in ObjectState
    QDateTime until = {};              ///< valid only for planned work, whose deadline it is
    QStringList sites = {};            ///< the hosts and published ports that visitors have lost

    /// It is no failure, and only lists what an operation has taken down.
    bool isPlanned() const { return until.isValid(); }
    bool operator==(const Incident &) const = default;
};

} // namespace qd
