// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/scripts.h"

#include <QRegularExpression>
#include <QSet>

namespace qd::upgrade {
namespace {

constexpr qsizetype kMaxScriptLength = 2 << 20;

/// The index of the quote that ends the literal. Only a template spans lines, which limits the
/// effect of a quote in a regular expression.
qsizetype endOfLiteral(QStringView text, qsizetype start)
{
    const QChar quote = text[start];
    qsizetype at = start + 1;
    while (at < text.size() && text[at] != quote && (quote == u'`' || text[at] != u'\n'))
        at += text[at] == u'\\' ? 2 : 1;
    return qMin(at, text.size() - 1);
}

/// Drops comments, the contents of strings, and repeated white space. Templates may contain code.
QString codeOfScript(QStringView text)
{
    QString code;
    for (qsizetype at = 0; at < text.size(); ++at) {
        const QStringView rest = text.sliced(at);
        if (rest.startsWith(u"//") || rest.startsWith(u"/*")) {
            const QStringView closer = rest[1] == u'/' ? QStringView(u"\n") : QStringView(u"*/");
            const qsizetype end = text.indexOf(closer, at + 2);
            at = end < 0 ? text.size() : end + closer.size() - 1;
            code += u' ';
        } else if (QStringView(u"\"'`").contains(rest[0])) {
            const qsizetype length = endOfLiteral(text, at) - at;
            code += rest[0] == u'`' ? rest.first(length + 1) : QStringView(u"''");
            at += length;
        } else if (rest[0] == u'\\') { // in a regular expression
            code += u' ';
            ++at;
        } else {
            code += rest[0];
        }
    }
    return code.simplified();
}

/// The first capture of each match.
QSet<QString> capturedNames(const QString &code, const QString &pattern)
{
    QSet<QString> names;
    const QRegularExpression expression(pattern);
    for (const QRegularExpressionMatch &match : expression.globalMatch(code))
        names.insert(match.captured(1));
    return names;
}

bool hasPattern(const QString &code, const QString &pattern)
{
    return code.contains(QRegularExpression(pattern));
}

constexpr QLatin1String kScriptName(R"((?<![\w$])([\w$]{1,80}+))");

bool callsStringArg(const QString &code)
{
    const QString ownDefinition =
        R"(\.arg ?=[^=]|[{},;] ?arg ?(: ?(function|\()|\([^()]{0,80}\) ?\{))";
    return hasPattern(code, R"(['`] ?\.arg ?\()")
               ? !code.contains(u"String.prototype.arg")
               : hasPattern(code, R"(\.arg ?\()") && !hasPattern(code, ownDefinition);
}

bool decodesArrayBuffer(const QString &code)
{
    const QString call = R"(\??\.toString\(\))";
    const QString buffer = R"((?:\.arrayBuffer\(\)|\bnew ArrayBuffer\([^()]{0,80}\)|\)\.buffer\b))";
    const QString assignment = R"( ?= ?[^;,={}]{0,120}?)" + buffer + R"((?! ?[).\[]))";
    return hasPattern(code, buffer + R"(\)?)" + call) ||
           capturedNames(code, kScriptName + assignment)
               .intersects(capturedNames(code, kScriptName + call));
}

/// Other objects have such properties too, so the owner must be known as an error.
bool readsErrorProperty(const QString &code, const QString &property)
{
    if (hasPattern(code, R"(\.)" + property + " ?=[^=]"))
        return false;
    const QString read = R"(\??\.)" + property + R"(\b)";
    QSet<QString> errors = capturedNames(code, R"(\bcatch ?\( ?(?:\( ?)?)" + QString(kScriptName));
    errors += capturedNames(code, kScriptName + QStringLiteral(R"( ?= ?new \w{0,40}Error\b)"));
    errors += {"err", "error"};
    return hasPattern(code, R"(Error\([^()]{0,80}\)\)?)" + read) ||
           errors.intersects(capturedNames(code, kScriptName + read));
}

} // namespace

QStringList qtAdditionsIn(const QString &source)
{
    const QString code = codeOfScript(QStringView(source).left(kMaxScriptLength));
    QStringList names;
    if (callsStringArg(code))
        names.append("String.prototype.arg");
    if (decodesArrayBuffer(code))
        names.append("ArrayBuffer.prototype.toString");
    if (hasPattern(code, R"(\bAtomics\.wake ?\()"))
        names.append("Atomics.wake");
    if (code.contains(u"DataView")) {
        for (const QString &method : capturedNames(code, R"(\.([gs]etUInt(?:8|16|32)) ?\()"))
            names.append("DataView.prototype." + method);
    }
    for (const char *property : {"fileName", "lineNumber"}) {
        if (readsErrorProperty(code, property))
            names.append(QStringLiteral("Error.prototype.") + property);
    }
    names.sort();
    return names;
}

QStringList unconsentedCallsIn(const QString &source)
{
    const QString code = codeOfScript(QStringView(source).left(kMaxScriptLength));
    if (hasPattern(code, R"(\byes ?:)"))
        return {};
    const QString calls = R"(\.(acceptLoss|backup\.delete|drain|journal\.vacuum|mesh\.enable|)"
                          R"(node\.remove|store\.migrate|)"
                          R"(provision\.(?:replace|reset)|removeNode|trash\.empty) ?\()";
    QStringList names = capturedNames(code, calls).values();
    names.sort();
    return names;
}

} // namespace qd::upgrade
