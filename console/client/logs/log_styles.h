// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>

/// Colours and JSON fields in one log message. Pure.
namespace qd::logs {

/// A longer message is left as it is.
inline constexpr qsizetype kMaxStyledLength = 16 << 10;

struct TextStyle {
    /// A colour is -1 (the default), an index below 256, or kRgb | 0xRRGGBB.
    static constexpr int kRgb = 1 << 24;
    int foreground = -1;
    int background = -1;
    bool bold = false;
    bool italic = false;
    bool underlined = false;
    bool reversed = false;
    bool operator==(const TextStyle &) const = default;
};

struct TextRun {
    QString text;
    TextStyle style;
};

/// A quick test that spares plain messages all other work.
bool mayBeStyled(const QString &message);
/// Interprets SGR sequences; any other escape stays in the text. With `jsonFields`, a JSON object,
/// which may follow a "[source] " prefix, becomes "LEVEL message key=value ...".
QList<TextRun> styledRuns(const QString &message, bool jsonFields);
/// The text of those runs.
QString styledText(const QString &message, bool jsonFields);

} // namespace qd::logs
