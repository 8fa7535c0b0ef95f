// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QString>

namespace qd {

/// One attempt to change the cluster. Collection `audit`, key `id`.
struct AuditRecord {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QDateTime time MEMBER time)
    Q_PROPERTY(QString caller MEMBER caller)
    Q_PROPERTY(QString protocol MEMBER protocol)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString action MEMBER action)
    Q_PROPERTY(QString target MEMBER target)
    Q_PROPERTY(QString details MEMBER details)
    Q_PROPERTY(Outcome result MEMBER result)
    Q_PROPERTY(QString error MEMBER error)
    Q_PROPERTY(qint64 count MEMBER count)
    Q_PROPERTY(bool pending MEMBER pending)
    Q_PROPERTY(QString certificate MEMBER certificate)

public:
    /// Unknown: the change may or may not have been made.
    enum class Outcome { Ok, Failed, Refused, Unknown };
    Q_ENUM(Outcome)

    /// The `error` of a call that is still running, or whose agent stopped first.
    static constexpr QLatin1String kNoResult{"no_result"};

    QString id;
    QDateTime time;   ///< when the request arrived
    QString caller;   ///< such as "admin anna"
    QString protocol; ///< "control", "etcd" or "fleet"
    QString node;     ///< the name of the node that received the request
    QString action;   ///< the method
    QString target;   ///< the unit, key or node
    QString details;  ///< further parameters, as "name=value" words
    Outcome result = Outcome::Ok;
    QString error;            ///< an error code; messages can quote values and are not recorded
    qint64 count = 1;         ///< the requests that this row stands for
    bool pending = false;     ///< queued on the connected node, not replicated yet
    QString certificate = {}; ///< the caller's ID in `access`, if it is a console

    /// "ok", "failed", "refused" or "unknown".
    QString resultName() const;

    bool operator==(const AuditRecord &) const = default;
};

} // namespace qd
