// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/settings/conf_file.h"

#include "shared/os/text_file.h"

#include <QRegularExpression>

namespace qd::update {
namespace {

Result<QByteArray> decodeConf(const QByteArray &bytes)
{
    if (bytes.size() > kMaxUpdateConfBytes)
        return fail(sizeLimitError(kMaxUpdateConfBytes));
    return decodeText(bytes);
}

/// Captures the key and the text after the equals sign.
QRegularExpressionMatch matchAssignment(const QByteArray &line)
{
    static const QRegularExpression pattern(R"(^(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$)");
    return pattern.match(QString::fromUtf8(line.trimmed()));
}

/// Removes the quotes and a trailing comment. Empty if the quotes do not enclose the whole value.
std::optional<QString> unquotedValue(const QString &raw)
{
    static const QRegularExpression comment(R"(\s#)");
    static const QRegularExpression quoted(
        R"re(^(?:"((?:[^"\\]++|\\.)*+)"|'([^']*+)')\s*(?:#.*)?$)re");
    static const QRegularExpression escape(R"(\\(["\\$`]))");
    const QString text = raw.trimmed();
    if (!text.startsWith(u'"') && !text.startsWith(u'\''))
        return raw.left(raw.indexOf(comment)).trimmed();
    const auto match = quoted.match(text);
    if (!match.hasMatch())
        return std::nullopt;
    return match.captured(1).replace(escape, "\\1") + match.captured(2);
}

/// The result is also safe for a shell that sources the file.
QByteArray assignmentLine(const QString &key, QString value)
{
    static const QRegularExpression special(R"([^\w@%+=:,./-])");
    static const QRegularExpression escaped(R"((["\\$`]))");
    if (value.contains(special))
        value = u'"' + value.replace(escaped, "\\\\1") + u'"';
    return (key + u'=' + value).toUtf8();
}

} // namespace

Result<ConfValues> parseConf(const QByteArray &bytes, const QString &name)
{
    const auto text = decodeConf(bytes);
    if (!text)
        return fail(text.error().during(name));
    ConfValues values;
    int number = 0;
    for (const QByteArray &line : text->split('\n')) {
        const QString origin = QStringLiteral("%1, line %2").arg(name, QString::number(++number));
        const QByteArray trimmed = line.trimmed();
        if (trimmed.isEmpty() || trimmed.startsWith('#') || trimmed.startsWith(';'))
            continue;
        const auto match = matchAssignment(line);
        if (!match.hasMatch())
            return fail(code::badInput, origin + ": expected KEY=VALUE");
        const auto value = unquotedValue(match.captured(2));
        if (!value)
            return fail(code::badInput, origin + ": " + match.captured(1) + ": unbalanced quotes");
        values.insert(match.captured(1), {*value, origin});
    }
    return values;
}

Result<QByteArray> mergeConf(const QByteArray &bytes, const QMap<QString, QString> &changes)
{
    static const QRegularExpression control(R"([\x00-\x1f\x7f])");
    for (auto change = changes.cbegin(); change != changes.cend(); ++change) {
        if (change->contains(control))
            return fail(code::badInput, change.key() + ": the value contains a control character");
    }
    QD_TRY_ASSIGN(text, decodeConf(bytes));
    const QByteArray bom("\xEF\xBB\xBF");
    const QByteArray end = bytes.contains("\r\n") ? "\r\n" : "\n";
    QByteArrayList lines = text->split('\n');
    if (lines.last().isEmpty())
        lines.removeLast();
    QByteArray merged = bytes.startsWith(bom) ? bom : QByteArray();
    QMap<QString, QString> pending = changes;
    const auto append = [&](const QString &key) {
        if (const QString value = pending.take(key); !value.isEmpty())
            merged += assignmentLine(key, value) + end;
    };
    for (const QByteArray &line : std::as_const(lines)) {
        if (const QString key = matchAssignment(line).captured(1); changes.contains(key))
            append(key);
        else
            merged += line + end;
    }
    for (const QString &key : changes.keys())
        append(key);
    if (merged.size() > kMaxUpdateConfBytes)
        return fail(sizeLimitError(kMaxUpdateConfBytes));
    return merged;
}

} // namespace qd::update
