// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"

#include <QCborMap>

/// What `qdctl events` and `qdctl audit` share: time filters, the table, JSON and --follow.
namespace qd::cli {

struct LogListing {
    /// A row in both output formats.
    struct Row {
        QJsonObject json;
        QList<Cell> cells; ///< without the time, which comes first
    };

    QString collection;
    QStringList headings; ///< without the time
    QString emptyText;
    /// Nothing for a row that the command's own filters exclude.
    std::function<Result<std::optional<Row>>(const QCborMap &)> format;
    /// Optional. Whether --follow waits for a later version of the row.
    std::function<bool(const QCborMap &)> isIncomplete = {};
};

QList<Option> logListingOptions();
void printLog(Invocation &run, const LogListing &listing);

/// Whether the option is absent, or `text` equals one of its values or is in that group:
/// "unit" matches "unit.failed".
bool matchesGroup(const Values &values, const QString &option, const QString &text);
/// Whether the option is absent, or `text` contains one of its values.
bool matchesPart(const Values &values, const QString &option, const QString &text);

} // namespace qd::cli
