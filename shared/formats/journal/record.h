// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QList>

namespace qd {

/// One entry as it is read from a journal, with all its fields or those that were asked for.
struct JournalRecord {
    struct Field {
        QByteArray name;
        QByteArray value;
        bool operator==(const Field &) const = default;
    };
    QByteArray cursor; ///< journald's, opaque
    qint64 realtimeUs = 0;
    qint64 monotonicUs = 0;
    QByteArray bootId; ///< 32 hex digits
    QList<Field> fields;
    QByteArray catalog; ///< what the message catalog says of it, where that was asked for
    qsizetype size = 0; ///< bytes that it took on the way

    /// Of the first field with that name; empty = none.
    QByteArray value(QByteArrayView name) const;
    /// Syslog's, 0 to 7; 6 where the entry says none.
    int priority() const;
    /// The unit that it is about: the one whose process spoke, or the one that the engine speaks
    /// of.
    QByteArray unit() const;
    /// Who speaks, as journalctl has it: SYSLOG_IDENTIFIER, else _COMM.
    QByteArray identifier() const;

    bool operator==(const JournalRecord &) const = default;
};

} // namespace qd
