// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/route.h"

#include "agent/network/balancer/engine/template_syntax.h"
#include "shared/base/invalid.h"

namespace qd::balancer {
namespace {

/// Turns <name>, <string:name>, <int:name> and <path:name> into a regular expression.
Result<QString> placeholderPattern(const QString &text, QChar separator)
{
    static const QRegularExpression placeholder("<(?:([^<>:]*):)?[^<>:]+>");
    QString out;
    qsizetype at = 0;
    for (const QRegularExpressionMatch &match : placeholder.globalMatch(text)) {
        out += QRegularExpression::escape(text.sliced(at, match.capturedStart() - at));
        at = match.capturedEnd();
        const QString type = match.captured(1);
        if (type.isEmpty() || type == u"string")
            out += QStringLiteral("[^%1]*").arg(separator);
        else if (type == u"int" || type == u"path")
            out += type == u"int" ? "[0-9]+" : ".*";
        else
            return invalid("unknown placeholder " + match.captured());
    }
    return QRegularExpression::anchoredPattern(out + QRegularExpression::escape(text.sliced(at)));
}

} // namespace

Result<Route::Condition> Route::condition(const QString &function, const QStringList &arguments)
{
    const bool isRegexp = function.endsWith("Regexp");
    const qsizetype subject =
        QStringList{"Host", "Path", "Method", "Header"}.indexOf(function.chopped(isRegexp ? 6 : 0));
    if (subject < 0)
        return invalid("unknown matcher " + function);
    Condition out;
    out.subject = Subject(subject);
    const qsizetype wanted = out.subject == Subject::Header ? 2 : 1;
    if (arguments.size() != wanted)
        return invalid(function + (wanted == 1 ? " takes one argument" : " takes two arguments"));
    if (wanted == 2)
        out.header = arguments.first().toUtf8();
    const QString &text = arguments.last();
    const bool isHost = out.subject == Subject::Host;
    QD_TRY_ASSIGN(pattern, isRegexp ? text : placeholderPattern(text, isHost ? u'.' : u'/'));
    out.pattern.setPattern(*pattern);
    if (isHost)
        out.pattern.setPatternOptions(QRegularExpression::CaseInsensitiveOption);
    if (!out.pattern.isValid())
        return invalid("invalid regular expression: " + out.pattern.errorString());
    out.exactness = isRegexp ? 0 : text.contains(u'<') ? 1 : 2;
    out.length = text.size();
    return out;
}

Result<Route> Route::parse(const QString &expression)
{
    static const QString string = R"(("(?:[^"\\]|\\.)*+"|`[^`]*`))";
    static const QRegularExpression call(
        QStringLiteral(R"(\G\s*(\w+)\s*\(\s*%1\s*(?:,\s*%1\s*)?\)\s*(&&|\z))").arg(string));
    if (expression.size() > kMaxRouteLength)
        return fail(
            code::limit,
            QStringLiteral("the route is longer than %1 characters").arg(kMaxRouteLength));
    Route route;
    for (qsizetype at = 0;;) {
        const QRegularExpressionMatch match = call.match(expression, at);
        if (!match.hasMatch())
            return invalid(
                QStringLiteral("expected a matcher such as Path(\"/\") at column %1 of the route")
                    .arg(at + 1));
        QStringList arguments;
        for (int group = 2; group <= 3 && match.hasCaptured(group); ++group) {
            QD_TRY_ASSIGN(argument, unquoteGoString(match.capturedView(group)));
            arguments.append(*argument);
        }
        QD_TRY_ASSIGN(parsed, condition(match.captured(1), arguments));
        route.m_conditions.append(*parsed);
        if (match.capturedLength(4) == 0)
            return route;
        at = match.capturedEnd();
    }
}

bool Route::matches(const RoutedRequest &request) const
{
    static const QRegularExpression port(R"(:\d*\z)");
    return std::all_of(m_conditions.begin(), m_conditions.end(), [&](const Condition &each) {
        const QString text = each.subject == Subject::Host     ? QString(request.host).remove(port)
                             : each.subject == Subject::Path   ? request.path
                             : each.subject == Subject::Method ? request.method
                                                               : request.header(each.header);
        return each.pattern.match(text).hasMatch();
    });
}

std::tuple<qsizetype, int, qsizetype> Route::specificity() const
{
    int exactness = 0;
    qsizetype length = 0;
    for (const Condition &each : m_conditions) {
        exactness += each.exactness;
        length += each.length;
    }
    return {m_conditions.size(), exactness, length};
}

} // namespace qd::balancer
