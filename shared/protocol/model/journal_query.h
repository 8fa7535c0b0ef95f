// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QStringList>

namespace qd {

/// Which entries of which journals are wanted, and in which order. Every term that is there must
/// fit; several values of one term: any of them.
struct JournalQuery {
    Q_GADGET
    Q_PROPERTY(QStringList nodes MEMBER nodes)
    Q_PROPERTY(QStringList units MEMBER units)
    Q_PROPERTY(QStringList identifiers MEMBER identifiers)
    Q_PROPERTY(QStringList facilities MEMBER facilities)
    Q_PROPERTY(QStringList matches MEMBER matches)
    Q_PROPERTY(QString invocationId MEMBER invocationId)
    Q_PROPERTY(QString boot MEMBER boot)
    Q_PROPERTY(bool kernel MEMBER kernel)
    Q_PROPERTY(bool system MEMBER system)
    Q_PROPERTY(qint32 priorityFrom MEMBER priorityFrom)
    Q_PROPERTY(qint32 priorityTo MEMBER priorityTo)
    Q_PROPERTY(QString pattern MEMBER pattern)
    Q_PROPERTY(bool ignoreCase MEMBER ignoreCase)
    Q_PROPERTY(qint64 sinceUs MEMBER sinceUs)
    Q_PROPERTY(qint64 untilUs MEMBER untilUs)
    Q_PROPERTY(QString cursor MEMBER cursor)
    Q_PROPERTY(bool afterCursor MEMBER afterCursor)
    Q_PROPERTY(bool newestFirst MEMBER newestFirst)
    Q_PROPERTY(qint64 lines MEMBER lines)
    Q_PROPERTY(bool follow MEMBER follow)
    Q_PROPERTY(QStringList fields MEMBER fields)
    Q_PROPERTY(bool catalog MEMBER catalog)

public:
    QStringList nodes;       ///< names or ids, for who asks several nodes; empty = all
    QStringList units;       ///< names or globs, as `journalctl -u`
    QStringList identifiers; ///< as `journalctl -t`
    QStringList facilities;  ///< syslog's, by number
    /// As journalctl's: FIELD=value; the same field: either, others: both, "+" alone: or.
    QStringList matches;
    QString invocationId;     ///< 32 hex digits: of this run of a unit only
    QString boot;             ///< as `journalctl -b`: an id, an offset ("0": the last one), or both
    bool kernel = false;      ///< the kernel's messages only
    bool system = false;      ///< not what users' own sessions say, as `journalctl --system`
    qint32 priorityFrom = -1; ///< syslog's, 0 (emerg) to 7 (debug), both included; -1 = any
    qint32 priorityTo = -1;
    QString pattern; ///< PCRE, looked for in MESSAGE
    bool ignoreCase = false;
    qint64 sinceUs = 0; ///< since 1970-01-01 UTC, both included; 0 = no limit
    qint64 untilUs = 0;
    QString cursor;           ///< begins with this entry; empty = at the end that comes first
    bool afterCursor = false; ///< ... with the one that comes next to it
    bool newestFirst = false;
    qint64 lines = -1;    ///< ends after so many; negative = all
    bool follow = false;  ///< goes on with what is written later
    QStringList fields;   ///< these only; empty = all
    bool catalog = false; ///< with what the node's message catalog says of an entry

    bool operator==(const JournalQuery &) const = default;
};

/// One run of a machine, as its journal knows it.
struct JournalBoot {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(qint64 firstUs MEMBER firstUs)
    Q_PROPERTY(qint64 lastUs MEMBER lastUs)

public:
    QString id; ///< 32 hex digits
    qint64 firstUs = 0;
    qint64 lastUs = 0;

    bool operator==(const JournalBoot &) const = default;
};

} // namespace qd
