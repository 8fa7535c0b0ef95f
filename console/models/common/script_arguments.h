// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <optional>
#include <utility>

namespace qd::models {

/// Splits at spaces outside single and double quotes. Nothing if a quote is not closed.
inline std::optional<QStringList> splitScriptArguments(const QString &text)
{
    QStringList words;
    QChar quote;
    bool inWord = false;
    for (const QChar c : text) {
        if (quote.isNull() && c.isSpace()) {
            inWord = false;
            continue;
        }
        if (!std::exchange(inWord, true))
            words.append(QString());
        if (quote.isNull() && (c == u'"' || c == u'\''))
            quote = c;
        else if (c == quote)
            quote = {};
        else
            words.last().append(c);
    }
    return quote.isNull() ? std::optional(words) : std::nullopt;
}

} // namespace qd::models
