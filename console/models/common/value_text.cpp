// SPDX-License-Identifier: GPL-3.0-or-later
#include "value_text.h"

#include <QJsonDocument>
#include <QStringDecoder>
#include <QStringList>
#include <algorithm>
#include <utility>

namespace qd::models {
namespace {

constexpr qsizetype kPreview = 120;
constexpr qsizetype kDumpBytes = 16'384;
constexpr qsizetype kDumpWidth = 16;

/// What QTextDocument makes something else of.
bool isLostInEditing(QChar c)
{
    switch (c.unicode()) {
    case u'\r':
    case QChar::Nbsp:
    case QChar::LineSeparator:
    case QChar::ParagraphSeparator:
    case 0xfdd0: // the beginning and the end of a frame
    case 0xfdd1:
        return true;
    default:
        return false;
    }
}

QString dumpLine(const QByteArray &bytes, qsizetype at)
{
    QString printable;
    for (const char c : bytes)
        printable += c >= 0x20 && c < 0x7f ? QLatin1Char(c) : QLatin1Char('.');
    return QStringLiteral("%1  %2  %3")
        .arg(at, 6, 16, QLatin1Char('0'))
        .arg(QString::fromLatin1(bytes.toHex(' ')), -(3 * kDumpWidth - 1))
        .arg(printable);
}

/// The index after the string that starts at `quote`.
qsizetype endOfString(const QByteArray &json, qsizetype quote)
{
    qsizetype at = quote + 1;
    while (at < json.size() && json.at(at) != '"')
        at += json.at(at) == '\\' ? 2 : 1;
    return at + 1;
}

/// Changes only the whitespace between the tokens of valid JSON.
QByteArray indented(const QByteArray &json)
{
    constexpr qsizetype kMaxIndentLevels = 16; // bounds the size of the result
    QByteArray out;
    qsizetype depth = 0;
    char previous = 0;
    for (qsizetype at = 0; at < json.size();) {
        const char c = json.at(at);
        const qsizetype start = std::exchange(at, c == '"' ? endOfString(json, at) : at + 1);
        if (c == ' ' || c == '\t' || c == '\n' || c == '\r')
            continue;
        const bool opened = previous == '{' || previous == '[';
        const bool closes = c == '}' || c == ']';
        depth += (opened ? 1 : 0) - (closes ? 1 : 0);
        if (opened != closes || previous == ',')
            out += '\n' + QByteArray(4 * qBound(qsizetype(0), depth, kMaxIndentLevels), ' ');
        else if (previous == ':')
            out += ' ';
        out += json.mid(start, at - start);
        previous = c;
    }
    return out;
}

} // namespace

bool isText(const QByteArray &bytes)
{
    if (bytes.contains('\0'))
        return false;
    QStringDecoder decoder(QStringDecoder::Utf8);
    const QString decoded = decoder(bytes);
    return !decoder.hasError();
}

bool isEditable(const QByteArray &bytes)
{
    if (!isText(bytes))
        return false;
    const QString text = QString::fromUtf8(bytes);
    // Decoding drops a mark of the byte order.
    return text.toUtf8() == bytes && std::none_of(text.begin(), text.end(), isLostInEditing);
}

QString previewOf(const QByteArray &bytes)
{
    const QByteArray head = bytes.left(kPreview * 4);
    // A character that the cut goes through is not an error of the value.
    const QString text = QString::fromUtf8(head).left(kPreview);
    const bool broken = text.contains(QChar::ReplacementCharacter) || head.contains('\0');
    if (broken && !isText(bytes))
        return QStringLiteral("%1 bytes").arg(bytes.size());
    return text.simplified();
}

QString hexDump(const QByteArray &bytes)
{
    QStringList lines;
    const qsizetype end = qMin(bytes.size(), kDumpBytes);
    for (qsizetype at = 0; at < end; at += kDumpWidth)
        lines.append(dumpLine(bytes.mid(at, qMin(kDumpWidth, end - at)), at));
    return lines.join(QLatin1Char('\n'));
}

QString prettyJson(const QByteArray &bytes)
{
    // The parser only validates: its document would round numbers, sort keys and drop duplicates.
    if (bytes.size() > kShownBytes || QJsonDocument::fromJson(bytes).isNull())
        return {};
    return QString::fromUtf8(indented(bytes));
}

} // namespace qd::models
