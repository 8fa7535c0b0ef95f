// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/options/gnu_parser.h"
#include "shared/options/go_parser.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using options::Token;

constexpr qsizetype kMaxCommandLineBytes = 4096;
constexpr qsizetype kMaxCoverageTokens = 4;

/// Parses to the end, but returns at most `limit` tokens.
template <class Parser>
QList<Token> tokenize(const QStringList &arguments, qsizetype limit)
{
    static const QList<options::Spec> specs{
        {"all", false, u'a'},
        {"quiet", false},
        {"output", true, u'o'},
        {"name", true},
        {"lines", true, u'n', "[0-9]+"}};
    QList<Token> tokens;
    for (Parser parser(arguments); !parser.atEnd() && tokens.size() < limit;)
        tokens.append(parser.next(specs));
    return tokens;
}

/// Writes each token as one argument, options in the form "--name=value". Errors become
/// "--unknown".
QStringList canonicalArguments(const QList<Token> &tokens)
{
    QStringList arguments;
    for (const Token &token : tokens) {
        if (token.kind == Token::Kind::Option)
            arguments.append("--" + token.name + (token.hasValue ? u'=' + token.value : QString()));
        else if (token.kind == Token::Kind::Operand || token.kind == Token::Kind::Terminator)
            arguments.append(token.text);
        else
            arguments.append("--unknown");
    }
    return arguments;
}

/// Checks that parsing terminates and that the canonical form parses to itself.
template <class Parser>
Finding checkParser(const QStringList &arguments)
{
    constexpr qsizetype kLimit = 2 * kMaxCommandLineBytes;
    const QList<Token> tokens = tokenize<Parser>(arguments, kLimit);
    if (tokens.size() == kLimit)
        return {"the parser does not consume its input", {}};
    const QStringList canonical = canonicalArguments(tokens);
    if (canonicalArguments(tokenize<Parser>(canonical, kLimit)) != canonical)
        return {"the canonical form parses differently: " + canonical.join(u' '), {}};
    QByteArray coverage;
    for (const Token &token : tokens.mid(0, kMaxCoverageTokens))
        coverage += char('a' + 2 * int(token.kind) + int(token.isValueAttached));
    return {{}, coverage};
}

/// The input is a list of arguments separated by NUL bytes.
Finding parseCommandLine(const QByteArray &input)
{
    const QStringList arguments = QString::fromUtf8(input.left(kMaxCommandLineBytes)).split(u'\0');
    const Finding gnu = checkParser<options::GnuParser>(arguments);
    const Finding go = checkParser<options::GoParser>(arguments);
    return {gnu.complaint.isEmpty() ? go.complaint : gnu.complaint, gnu.way + ' ' + go.way};
}

QByteArrayList commandLineSeeds()
{
    QByteArrayList seeds{
        "--all --name=x --output y file", "-aofile -n 5 -n x -- --all",
        "-name x -all=false --a - --name", "--quiet=1 --bogus -ax 7"};
    for (QByteArray &seed : seeds)
        seed.replace(' ', '\0');
    return seeds;
}

} // namespace

Target commandLineTarget()
{
    return {"command-line", commandLineSeeds, parseCommandLine};
}

} // namespace qd::fuzz
