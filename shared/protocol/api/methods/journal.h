// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/journal_query.h"

namespace qd::api {

struct JournalRead {
    JournalQuery query;
    QD_FIELDS(query)
};

struct JournalUsage {
    qint64 bytes = 0;
    QD_FIELDS(bytes)
};

struct JournalVacuum {
    bool rotate = false;
    Truncated size = 0; ///< bytes to keep; 0: no limit
    qint64 files = 0;   ///< files to keep; 0: no limit
    Truncated age = 0;  ///< microseconds to keep; 0: no limit
    QD_FIELDS(rotate, size, files, age)
};

struct RemovedJournals {
    QStringList files;
    qint64 bytes = 0;
    QD_FIELDS(files, bytes)
};

struct JournalField {
    QString field; ///< empty: list the field names
    QD_FIELDS(field)
};

struct JournalValues {
    QList<QByteArray> items;
    bool more = false;
    QD_FIELDS(items, more)
};

inline constexpr Method<JournalRead, RawBytes> kJournalRead{
    "journal.read", Access::Viewer, "Stream entries in the export format."};
inline constexpr Method<NoParameters, Items<JournalBoot>> kJournalBoots{
    "journal.boots", Access::Viewer, "List the boots, oldest first."};
inline constexpr Method<NoParameters, JournalUsage> kJournalUsage{
    "journal.usage", Access::Viewer, "Get the journal's disk usage."};
inline constexpr Method<JournalVacuum, RemovedJournals> kJournalVacuum{
    "journal.vacuum", Access::Operator, "Remove archived journal files."};
inline constexpr Method<JournalField, JournalValues> kJournalValues{
    "journal.values", Access::Viewer, "List the distinct values of a field."};

} // namespace qd::api
