// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/model/journal_query.h"

#include <functional>

struct sd_journal;

namespace qd::journal {

/// What of a query cannot be asked, whatever the journal holds: code::badInput with a sentence.
Result<void> checkQuery(const JournalQuery &query);

/// Whether it asks for units by pattern: those that log later may fit too.
bool hasUnitPatterns(const JournalQuery &query);

/// Tells the journal which entries are wanted, by its own index, as journalctl does. Patterns of
/// units become the units that fit and are in the journal now; false: there is none. With `anyUnit`
/// the units are left out (see isAboutUnits). Errors: code::notFound for a boot, code::io.
Result<bool> addMatches(sd_journal *journal, const JournalQuery &query, bool anyUnit = false);

/// Whether the entry at which the journal stands is about one of the query's units.
bool isAboutUnits(sd_journal *journal, const JournalQuery &query);

/// Each value of a field once, in the journal's order, until `take` says false.
Result<void> eachValue(
    sd_journal *journal, const QByteArray &field, const std::function<bool(QByteArrayView)> &take);

/// The runs of the machine, the oldest first.
Result<QList<JournalBoot>> bootsIn(sd_journal *journal);

/// The value of a field of the entry at which the journal stands; empty = none.
QByteArray valueOf(sd_journal *journal, const char *field);

/// The journal in a folder; of none: what journald has of this machine. `which`: flags of
/// sd_journal_open(). The caller closes it. Errors: code::notFound, code::io.
Result<sd_journal *> openJournal(const QString &folder, int which = 0);

Error journalError(const QString &what, int result);

} // namespace qd::journal
