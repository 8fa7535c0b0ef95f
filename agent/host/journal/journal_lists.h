// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/journal/limits.h"
#include "shared/base/result.h"
#include "shared/protocol/model/journal_query.h"

/// What a journal's index and files know without a look at its entries. An empty folder is what
/// journald has of this machine.
namespace qd::journal {

/// The runs of the machine, the oldest first. Errors: code::notFound, code::io.
Result<QList<JournalBoot>> boots(const QString &folder);

struct Values {
    QByteArrayList items;
    bool more = false; ///< there are others: an answer holds so many only
};
/// Each value of a field once, in the journal's order; of no field: the names of all fields.
Result<Values> values(const QString &folder, const QByteArray &field);

struct Vacuumed {
    QStringList files; ///< that are gone
    quint64 bytes = 0; ///< that they took
};
/// Removes closed files, the oldest first, as `journalctl --vacuum-...`.
Vacuumed vacuum(const QString &folder, const Keep &keep);

/// Bytes that its files take.
Result<quint64> usage(const QString &folder);

} // namespace qd::journal
