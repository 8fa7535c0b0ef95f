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
    Q_PROPERTY(QDateTime begun MEMBER begun)
    Q_PROPERTY(bool restartsAgent MEMBER restartsAgent)

public:
    QString node;     ///< machine ID
    QString nodeName; ///< empty: not a member
    QString phase;    ///< such as "waiting", "draining", "rebooting" or "verifying"; empty: unknown
    QString reason;
    QDateTime since;            ///< invalid: unknown
    QDateTime begun = {};       ///< the end of its wait; invalid: unknown
    bool restartsAgent = false; ///< a package update, without a reboot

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

/// What only a node itself knows of its reboot. Collection `rebootProgress`, key `id`.
struct RebootProgress {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString due MEMBER due)
    Q_PROPERTY(QString obstacle MEMBER obstacle)
    Q_PROPERTY(QDateTime deadline MEMBER deadline)
    Q_PROPERTY(qd::RebootTicket last MEMBER last)

public:
    QString id;                 ///< machine ID
    QString due = {};           ///< why it needs a reboot that waits for an operator or the window
    QString obstacle = {};      ///< what keeps a reboot from going on; empty: nothing
    QDateTime deadline = {};    ///< from which the obstacle is a problem
    qd::RebootTicket last = {}; ///< the one that has restarted this agent; `since` is its end

    bool operator==(const RebootProgress &) const = default;
};

} // namespace qd
