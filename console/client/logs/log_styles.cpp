// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_styles.h"

#include "shared/base/nesting_limits.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QRegularExpression>

namespace qd::logs {
namespace {

enum AnsiColor { kAnsiRed = 1, kAnsiYellow = 3, kAnsiBlue = 4, kAnsiGrey = 8 };

/// Consumes the arguments of SGR 38, 48 or 58: "5;INDEX" or "2;R;G;B".
int takeExtendedColor(QStringList &arguments)
{
    const auto take = [&] {
        return arguments.isEmpty() ? 0 : std::clamp(arguments.takeFirst().toInt(), 0, 255);
    };
    if (const int mode = take(); mode != 2)
        return mode == 5 ? take() : -1;
    const int red = take();
    const int green = take();
    return TextStyle::kRgb | red << 16 | green << 8 | take();
}

void applySgr(TextStyle &style, QStringList parameters)
{
    while (!parameters.isEmpty()) {
        QStringList parts = parameters.takeFirst().split(u':');
        const int code = parts.takeFirst().toInt();
        if (parts.size() == 5)
            parts.removeAt(1); // the colour space
        int &color = code / 10 == 3 || code / 10 == 9 ? style.foreground : style.background;
        if (code == 0)
            style = {};
        else if (code == 1 || code == 22)
            style.bold = code == 1;
        else if (code == 3 || code == 23)
            style.italic = code == 3;
        else if (code == 4 || code == 24)
            style.underlined = code == 4;
        else if (code == 7 || code == 27)
            style.reversed = code == 7;
        else if (code == 38 || code == 48)
            color = takeExtendedColor(parts.isEmpty() ? parameters : parts);
        else if (code == 58) // an underline keeps the colour of its text
            takeExtendedColor(parts.isEmpty() ? parameters : parts);
        else if (code >= 30 && code <= 49)
            color = code % 10 == 9 ? -1 : code % 10;
        else if (code >= 90 && code <= 107 && code % 10 < 8)
            color = 8 + code % 10;
    }
}

QList<TextRun> sgrRuns(const QString &text)
{
    static const QRegularExpression sequence(QStringLiteral(R"(\x1b\[([0-9;:]{0,64})m)"));
    QList<TextRun> runs;
    TextStyle style;
    qsizetype from = 0;
    for (const QRegularExpressionMatch &match : sequence.globalMatch(text)) {
        runs.append({text.mid(from, match.capturedStart() - from), style});
        applySgr(style, match.captured(1).split(u';'));
        from = match.capturedEnd();
    }
    runs.append({text.mid(from), style});
    return runs;
}

/// The keys and values of a valid object, in turn. QJsonObject would sort the keys, drop duplicates
/// and round long numbers.
QStringList jsonMembers(const QByteArray &json)
{
    QStringList members;
    int depth = 0;
    bool inString = false;
    for (qsizetype at = 1, from = 1; at < json.size(); ++at) {
        const char c = json[at];
        inString ^= c == '"';
        if (inString) {
            at += c == '\\';
        } else if (depth == 0 && (c == ':' || c == ',' || c == '}')) {
            const QByteArray token = json.mid(from, at - from).trimmed();
            members.append(
                token.startsWith('"') ? QJsonDocument::fromJson('[' + token + ']')[0].toString()
                                      : QString::fromUtf8(token));
            from = at + 1;
        } else {
            depth += (c == '{' || c == '[') - (c == '}' || c == ']');
        }
    }
    return members;
}

int levelColor(const QString &level)
{
    static const QRegularExpression severe(QStringLiteral("^(ERR|FATAL|PANIC|CRIT|ALERT|EMERG)"));
    return level.contains(severe) ? kAnsiRed : level.startsWith("WARN") ? kAnsiYellow : kAnsiBlue;
}

QList<TextRun> fieldRuns(const QStringList &members)
{
    QList<TextRun> level;
    QList<TextRun> message;
    QList<TextRun> others;
    for (qsizetype at = 0; at + 1 < members.size(); at += 2) {
        const QString key = members[at].toLower();
        const QString &value = members[at + 1];
        if (level.isEmpty() && (key == u"level" || key == u"severity" || key == u"lvl")) {
            level.append({value.toUpper() + u' ', {levelColor(value.toUpper()), -1, true}});
        } else if (message.isEmpty() && (key == u"msg" || key == u"message")) {
            message = sgrRuns(value + u' ');
        } else {
            others.append({members[at] + u'=', {kAnsiGrey}});
            others += sgrRuns(value + u' ');
        }
    }
    QList<TextRun> runs = level + message + others;
    runs.last().text.chop(1);
    return runs;
}

} // namespace

bool mayBeStyled(const QString &message)
{
    return message.size() <= kMaxStyledLength &&
           (message.endsWith(u'}') || message.contains(u'\x1b'));
}

QList<TextRun> styledRuns(const QString &message, bool jsonFields)
{
    if (!mayBeStyled(message))
        return {TextRun{message, {}}};
    static const QRegularExpression start(QStringLiteral(R"(^(\[[^\]\x1b]*\] )?(?=\{\s*"))"));
    if (const auto prefix = start.match(message); jsonFields && prefix.hasMatch()) {
        const QByteArray json = message.mid(prefix.capturedEnd()).toUtf8();
        if (checkJsonNesting(json) && QJsonDocument::fromJson(json).isObject())
            return sgrRuns(prefix.captured()) + fieldRuns(jsonMembers(json));
    }
    return sgrRuns(message);
}

QString styledText(const QString &message, bool jsonFields)
{
    QString text;
    for (const TextRun &run : styledRuns(message, jsonFields))
        text += run.text;
    return text;
}

} // namespace qd::logs
