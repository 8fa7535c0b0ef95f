// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/journal/record.h"

#include <QStringList>
#include <optional>

/// Entries as text, in journalctl's forms and to its letter (systemd 252).
namespace qd::logs {

enum class LogForm {
    Short,
    ShortFull,
    ShortIso,
    ShortIsoPrecise,
    ShortPrecise,
    ShortMonotonic,
    ShortUnix,
    WithUnit,
    Verbose,
    Export,
    Json,
    JsonPretty,
    JsonSse,
    JsonSeq,
    Cat,
};
/// By journalctl's names: "short-iso".
std::optional<LogForm> logFormOf(const QString &name);
QStringList logFormNames();

struct LogTextOptions {
    LogForm form = LogForm::Short;
    bool all = false;     ///< long values and such that are no text, too
    bool hostname = true; ///< in the short forms
    bool utc = false;     ///< else local time
    bool colours = false; ///< by priority, for a terminal
    QStringList fields;   ///< of those forms that show fields; empty = all
};

/// Whole lines; nothing for an entry that has none in that form.
QByteArray logText(const JournalRecord &record, const LogTextOptions &options);

/// "Wed 2025-12-17 20:33:25 CET", with microseconds if wanted.
QByteArray fullTime(qint64 realtimeUs, bool precise, bool utc);

/// Valid UTF-8 without control characters; tabs and, if wanted, line feeds are no such.
bool isPrintable(QByteArrayView text, bool orLines = true);

} // namespace qd::logs
