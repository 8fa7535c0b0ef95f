// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/loader.h"
#include "shared/base/string_utils.h"

namespace qd::compose {
namespace {

QStringView leadingName(QStringView text)
{
    qsizetype end = 0;
    while (end < text.size() && text[end].unicode() < 128 &&
           (text[end].isLetter() || text[end] == u'_' || (end > 0 && text[end].isDigit())))
        ++end;
    return text.first(end);
}

/// The index of the brace that closes the first one, else of the last closing brace, else 0.
qsizetype closingBrace(QStringView text)
{
    for (qsizetype i = 0, open = 0; i < text.size(); ++i) {
        open += int(text[i] == u'{') - int(text[i] == u'}');
        if (open == 0)
            return i;
    }
    return std::max<qsizetype>(text.lastIndexOf(u'}'), 0);
}

/// `rest` follows the name and the colon.
void noteReference(Context &context, const QString &name, QStringView rest, const QString &word)
{
    Variable &variable = (*context.references)[name];
    variable.name = name;
    if (rest.startsWith(u'-') && !std::exchange(variable.hasDefault, true))
        variable.defaultValue = word;
    variable.isRequired |= rest.startsWith(u'?');
    if (rest.startsWith(u'?') && !word.isEmpty())
        variable.message = word;
}

/// `body` is NAME, optionally followed by an operator and its word.
QString
substitute(Context &context, const Value &at, QStringView body, const Variables &more, int depth)
{
    const QString name = leadingName(body).toString();
    QString value = context.variables.value(name, more.value(name));
    const bool isSet = context.variables.contains(name) || more.contains(name);
    if (!value.isEmpty() && name != u"COMPOSE_PROJECT_NAME")
        ++context.substitutions;
    if (!name.isEmpty() && body == name) {
        if (context.references)
            noteReference(context, name, {}, {});
        else if (!isSet)
            context.warn(at, "The variable " + name + " is not set; using an empty string");
        return value;
    }
    const bool hasColon = body.mid(name.size()).startsWith(u':');
    const bool isPresent = hasColon ? !value.isEmpty() : isSet;
    const QStringView rest = body.mid(name.size() + int(hasColon));
    const auto word = [&] { return interpolate(context, at, rest.mid(1), more, depth + 1); };
    if (name.isEmpty() || rest.isEmpty() || !QStringView(u"-+?").contains(rest[0]))
        context.reject(at, "Invalid ${...} expression; write $$ for a literal dollar sign");
    else if (depth >= kMaxNesting)
        context.reject(at, "Variables are nested too deeply");
    else if (context.references) {
        const QString text = word();
        noteReference(context, name, rest, text);
        return rest[0] == (isPresent ? u'+' : u'-') ? text : value;
    } else if (rest[0] == (isPresent ? u'+' : u'-'))
        return word();
    else if (rest[0] == u'?' && !isPresent)
        context.reject(
            at, "The variable " + name + " is required" + (rest.size() > 1 ? ": " + word() : ""));
    return value;
}

/// Consumes what follows a backslash in double quotes, and returns its meaning.
QString takeEscape(QStringView &text)
{
    static const QMap<QChar, QString> escapes{{u'a', "\a"}, {u'b', "\b"},  {u'f', "\f"},
                                              {u'n', "\n"}, {u'r', "\r"},  {u't', "\t"},
                                              {u'v', "\v"}, {u'\\', "\\"}, {u'$', "$$"}};
    const QChar c = text[0];
    text = text.mid(1);
    if (c != u'0')
        return escapes.value(c, QString(u'\\') + c);
    if (!matchesWhole(text.left(3).toString(), "[0-3][0-7]{2}"))
        return QStringLiteral("\\"); // Docker drops the zero
    const QChar octal(text.first(3).toUShort(nullptr, 8));
    text = text.mid(3);
    return octal;
}

/// Consumes a quoted value, which may span lines. Empty if the closing quote is missing.
std::optional<QString> takeQuoted(QStringView &text)
{
    const QChar quote = text[0];
    QString out;
    for (QStringView rest = text.mid(1); !rest.isEmpty();) {
        const QChar c = rest[0];
        rest = rest.mid(1);
        if (c == quote) {
            text = rest;
            return out;
        }
        if (c != u'\\' || rest.isEmpty()) {
            out += c;
        } else if (quote == u'"' && rest[0] != quote) {
            out += takeEscape(rest);
        } else {
            out += rest[0] == quote ? rest.first(1).toString() : c + rest.first(1).toString();
            rest = rest.mid(1);
        }
    }
    return std::nullopt;
}

QStringView takeUntil(QStringView &text, QStringView delimiters)
{
    const auto *end =
        std::find_first_of(text.begin(), text.end(), delimiters.begin(), delimiters.end());
    const QStringView taken(text.begin(), end);
    text = text.mid(taken.size());
    return taken;
}

QString takeEnvValue(Context &context, const Value &at, QStringView &text, const Variables &more)
{
    while (text.startsWith(u' ') || text.startsWith(u'\t'))
        text = text.mid(1);
    const bool isLiteral = text.startsWith(u'\'');
    if (!isLiteral && !text.startsWith(u'"')) {
        const QStringView line = takeUntil(text, u"\n");
        return interpolate(context, at, line.left(line.indexOf(u" #")).trimmed(), more);
    }
    const auto value = takeQuoted(text);
    if (value)
        return isLiteral ? *value : interpolate(context, at, *value, more);
    context.reject(at, "The closing quote is missing");
    return {};
}

} // namespace

QString
interpolate(Context &context, const Value &at, QStringView text, const Variables &more, int depth)
{
    QString out = takeUntil(text, u"$").toString();
    while (!text.isEmpty() && !context.error) {
        text = text.mid(1);
        QString piece = QStringLiteral("$");
        qsizetype used = text.startsWith(u'$') ? 1 : leadingName(text).size();
        if (text.startsWith(u'{')) {
            used = closingBrace(text) + 1;
            piece = substitute(context, at, text.first(used - 1).mid(1), more, depth);
        } else if (used > 0 && text[0] != u'$') {
            piece = substitute(context, at, text.first(used), more, depth);
        }
        context.spend(at, kValueCost + piece.size());
        text = text.mid(used);
        out.append(piece).append(takeUntil(text, u"$"));
    }
    return out;
}

void readEnvFile(Context &context, const Value &path, Variables &into)
{
    const QString content = context.readText(path);
    Value at{path.text(), 1};
    for (QStringView text = content; !text.isEmpty() && context.spend(at, kValueCost);) {
        const QStringView start = text;
        QString name = takeUntil(text, u"=:#\n").toString().simplified();
        if (name.startsWith(u"export "))
            name = name.section(u' ', 1);
        const bool hasValue = text.startsWith(u'=') || text.startsWith(u':');
        if ((hasValue || !name.isEmpty()) && !matchesWhole(name, R"([\pL\w.\[\]-]+)"))
            return context.reject(at, "Invalid variable name; expected NAME=VALUE");
        if (!hasValue)
            takeUntil(text, u"\n");
        text = text.mid(1);
        if (hasValue)
            into.insert(name, takeEnvValue(context, at, text, into));
        else if (context.variables.contains(name))
            into.insert(name, context.variables.value(name));
        context.spend(at, into.value(name).size());
        at.line += int(start.chopped(text.size()).count(u'\n'));
    }
}

void readRawEnvFile(Context &context, const Value &path, Variables &into)
{
    Value at{path.text(), 0};
    for (const QString &line : context.readText(path).split(u'\n')) {
        ++at.line;
        const QString name = line.section(u'=', 0, 0).trimmed();
        if (line.trimmed().isEmpty() || name.startsWith(u'#') || !context.spend(at, kValueCost))
            continue;
        if (!matchesWhole(line, R"(\s*[^\s=]+(=.*)?)"))
            return context.reject(at, "Invalid variable name; expected NAME=VALUE");
        if (line.contains(u'='))
            into.insert(name, line.section(u'=', 1));
        else if (context.variables.contains(name))
            into.insert(name, context.variables.value(name));
        context.spend(at, into.value(name).size());
    }
}

} // namespace qd::compose
