// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// A machine that holds the reboot lock or waits for it.
struct RebootTicket {
    Q_GADGET
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(QString phase MEMBER phase)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(QDateTime since MEMBER since)

public:
    QString node;     ///< machine ID
    QString nodeName; ///< empty: not a member
    QString phase;    ///< such as "waiting", "draining", "rebooting" or "verifying"; empty: unknown
    QString reason;
    QDateTime since; ///< invalid: unknown

    bool operator==(const RebootTicket &) const = default;
};

/// One reboot lock with its queue. Collection `rebootQueues`, key `key`.
struct RebootQueue {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QString group MEMBER group)
    Q_PROPERTY(qint64 max MEMBER max)
    Q_PROPERTY(qint64 available MEMBER available)
    Q_PROPERTY(QList<qd::RebootTicket> holders MEMBER holders)
    Q_PROPERTY(QList<qd::RebootTicket> waiting MEMBER waiting)
    Q_PROPERTY(QString warning MEMBER warning)

public:
    QString key;   ///< in the store
    QString group; ///< empty: the default lock
    qint64 max = 0;
    qint64 available = 0;
    QList<RebootTicket> holders;
    QList<RebootTicket> waiting; ///< oldest first
    QString warning;             ///< such as a maximum that would cost the quorum

    bool operator==(const RebootQueue &) const = default;
};

} // namespace qd
