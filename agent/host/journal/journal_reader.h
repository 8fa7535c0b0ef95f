// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/model/journal_line.h"
#include "shared/protocol/model/journal_query.h"

#include <QList>
#include <QRegularExpression>
#include <limits>
#include <memory>

struct sd_journal;

namespace qd {

/// Steps through the entries of a folder's journal files that a query asks for, with libsystemd, as
/// `journalctl` does (S27-S37). The files may be written meanwhile, and new ones may appear.
class JournalReader {
public:
    /// `folder` holds the files (`<log>/journal/<machine-id>`); empty: what journald has of this
    /// machine, lasting or not. Errors: code::notFound,
    /// code::badInput for a query that cannot be asked, code::io.
    static Result<std::unique_ptr<JournalReader>>
    open(const QString &folder, const JournalQuery &query);
    ~JournalReader();

    enum class Step {
        Entry, ///< stands at the next one that fits
        Busy,  ///< has looked at many that do not: there may be more
        End,   ///< there is none, or none yet
    };
    Step next();
    /// Whether next() may say Entry again after End, when something is written.
    bool mayGoOn() const { return m_query.follow && m_left != 0; }
    /// When the entry was written that it has looked at last.
    qint64 seenUs() const { return m_seenUs; }

    JournalLine line() const;
    /// The bytes of one field of the entry; empty if it has none.
    QByteArray field(const char *name) const;
    /// The entry in the journal export format, with the fields that the query names.
    void appendTo(QByteArray &out) const;

    /// Readable when the files have changed; then changed(), then next().
    int descriptor() const;
    void changed();

    /// The entries themselves, at most `most`.
    QList<JournalLine> read(int most = 1000);
    /// What a unit has said last, the oldest first; nothing where there is no journal.
    static QList<JournalLine> lastLines(const QString &folder, const QString &unit, int lines);

private:
    JournalReader(sd_journal *journal, const JournalQuery &query);

    Result<void> prepare();
    Result<void> seek();
    Result<void> seekCursor();
    int move();
    bool isPast() const;
    bool fits() const;
    bool advance();
    bool lookByHand();
    void appendCatalog(QByteArray &out) const;

    struct Closer {
        void operator()(sd_journal *journal) const;
    };
    std::unique_ptr<sd_journal, Closer> m_journal;
    JournalQuery m_query;
    QRegularExpression m_pattern;
    QList<QByteArray> m_fields;
    qint64 m_left; ///< entries that may still come; negative: any number
    qint64 m_seenUs = 0;
    bool m_standsAtFirst = false; ///< seeking has gone to the entry to begin with
    bool m_nothing = false;       ///< no unit fits
    /// So far the journal's index knows which units there are; later entries are looked at.
    qint64 m_indexedUs = std::numeric_limits<qint64>::max();
    bool m_unitsByHand = false;
};

} // namespace qd
