// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/verb_table.h"

#include <cstdio>

namespace qd::update::tools {
namespace {

Result<VerbArguments> parseVerbArguments(const Verb &verb, const QStringList &arguments)
{
    using Kind = options::Token::Kind;
    VerbArguments parsed;
    options::GnuParser parser(arguments);
    while (!parser.atEnd()) {
        const options::Token token = parser.next(verb.options);
        if (token.kind == Kind::Option)
            parsed.options[token.name].append(token.value);
        else if (token.kind == Kind::Operand)
            parsed.operands.append(token.text);
        else if (token.kind == Kind::MissingValue)
            return fail(code::badInput, QStringLiteral("%1 needs a value").arg(token.text));
        else if (token.kind != Kind::Terminator)
            return fail(code::badInput, QStringLiteral("Unknown option %1").arg(token.text));
    }
    for (const QString &name : verb.requiredOptions) {
        if (parsed.text(name).isEmpty())
            return fail(code::badInput, QStringLiteral("--%1 is required").arg(name));
    }
    if (parsed.operands.size() < verb.minOperands || parsed.operands.size() > verb.maxOperands)
        return fail(code::badInput, QStringLiteral("Wrong number of arguments"));
    return parsed;
}

void printVerbUsage(FILE *out, const QString &program, const QList<Verb> &verbs)
{
    for (const Verb &verb : verbs)
        fprintf(
            out, "usage: %s %s %s\n", qUtf8Printable(program), qUtf8Printable(verb.name),
            qUtf8Printable(verb.usage));
}

} // namespace

Result<int> VerbArguments::number(const QString &name, int minimum, int maximum) const
{
    bool isNumber = false;
    const int value = text(name).toInt(&isNumber);
    if (!isNumber || value < minimum || value > maximum)
        return fail(
            code::badInput,
            QStringLiteral("Invalid %1 \"%2\"; expected a number from %3 to %4")
                .arg(name, text(name), QString::number(minimum), QString::number(maximum)));
    return value;
}

int runVerb(const QString &program, const QList<Verb> &verbs, const QStringList &arguments)
{
    const QString name = arguments.value(0);
    if (arguments.contains("--help") || arguments.contains("-h") || name == "help") {
        printVerbUsage(stdout, program, verbs);
        return 0;
    }
    const auto verb = std::ranges::find(verbs, name, &Verb::name);
    if (verb == verbs.end()) {
        if (!name.isEmpty())
            printFailure(program + ": " + QStringLiteral("Unknown command \"%1\"").arg(name));
        printVerbUsage(stderr, program, verbs);
        return 2;
    }
    const auto parsed = parseVerbArguments(*verb, arguments.mid(1));
    if (!parsed) {
        printFailure(program + ": " + parsed.error().text());
        printVerbUsage(stderr, program, {*verb});
        return 2;
    }
    const auto done = verb->run(*parsed);
    if (!done)
        printFailure(program + ": " + done.error().text());
    return done ? 0 : 1;
}

void printLine(const QString &line)
{
    printf("%s\n", qUtf8Printable(line));
}

int printFailure(const QString &message, int status)
{
    fprintf(stderr, "%s\n", qUtf8Printable(message));
    return status;
}

} // namespace qd::update::tools
