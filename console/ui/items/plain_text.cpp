// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/items/plain_text.h"

#include <QClipboard>
#include <QGuiApplication>
#include <algorithm>

namespace qd::charts {
namespace {

bool needsEscape(QChar character)
{
    const char16_t code = character.unicode();
    if (code < 0xa0)
        return (code < 0x20 && code != u'\n' && code != u'\t') || code >= 0x7f;
    // Line and paragraph separators, then embeddings and overrides; isolates.
    return (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

} // namespace

QString PlainText::visible(const QString &text)
{
    if (std::none_of(text.begin(), text.end(), needsEscape))
        return text;
    QString out;
    for (const QChar character : text) {
        const uint code = character.unicode();
        if (!needsEscape(character))
            out += character;
        else if (code < 0x100)
            out += QStringLiteral("\\x%1").arg(code, 2, 16, QLatin1Char('0'));
        else
            out += QStringLiteral("\\u%1").arg(code, 4, 16, QLatin1Char('0'));
    }
    return out;
}

void PlainText::copy(const QString &text)
{
    QGuiApplication::clipboard()->setText(text);
}

} // namespace qd::charts
