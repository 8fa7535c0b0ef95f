// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/model/journal_query.h"

/// What a person writes to say which part of a log is meant. Errors: code::badInput with a
/// sentence.
namespace qd::logs {

/// A point in time as `journalctl --since` takes it (systemd.time(7)): "2025-12-17 20:33:25",
/// "20:33", "today", "yesterday", "-1h", "5min ago", "@1766000005"; and as `-o short-iso` prints
/// it. Without a zone it is local time. Microseconds since 1970-01-01 UTC.
Result<qint64> parseLogTime(const QString &text, qint64 nowUs);

/// "hello" is hello.service, as for systemctl; a pattern ("web-*") stays as it is.
QString unitMeant(const QString &word);
/// "FIELD=value" and "+" are matches, "/a/path" is that of a program, any other word is a unit.
Result<void> takeWord(const QString &word, JournalQuery *query);

struct Priorities {
    int from = -1;
    int to = -1;
};
/// "err" or "3": that and worse; "warning..err" or "4..3": these and what lies between.
Result<Priorities> parsePriorities(const QString &text);
/// "daemon,auth,9": the numbers of syslog's facilities.
Result<QStringList> parseFacilities(const QString &text);
/// "emerg" to "debug"; empty for what is none.
QString priorityName(int priority);

} // namespace qd::logs
