// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/cluster_log.h"
#include "shared/protocol/model/journal_line.h"

#include <QCborMap>

namespace qd::logs {

/// What a line of a log view shows of an entry.
JournalLine lineOf(const LogLine &line);
/// The fields that lineOf() needs, for JournalQuery::fields.
QStringList lineFields();

/// A query as a person writes it in a script: fields of JournalQuery; `nodes`, `units`,
/// `identifiers` and `matches` may be one text, `since` and `until` as parseLogTime() takes them,
/// `priority` as parsePriorities(). Errors: code::badInput that names what is wrong.
Result<JournalQuery> queryFrom(const QCborMap &wish, qint64 nowUs);

/// The log over several nodes as a stream of lines of JSON, each a JournalLine; with `allFields` in
/// the wish also `fields`, all of the entry's by name.
std::unique_ptr<session::ByteStream> openLogLines(session::Client &client, const QCborMap &wish);

} // namespace qd::logs
