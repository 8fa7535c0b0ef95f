// SPDX-License-Identifier: GPL-3.0-or-later
#include "javascript_colors.h"

#include <QRegularExpression>
#include <array>

namespace qd::charts {
namespace {

/// What is open at the end of a line. The substitutions of a template count as its text.
enum JsLineState { JsInCode, JsInComment, JsInTemplate };

/// The position after the closing delimiter, or -1.
qsizetype jsLiteralEnd(QStringView line, qsizetype at, QChar delimiter)
{
    bool inClass = false;
    for (; at < line.size(); ++at) {
        if (line[at] == u'\\')
            ++at;
        else if (line[at] == delimiter && !inClass)
            return at + 1;
        else if (delimiter == u'/' && (line[at] == u'[' || line[at] == u']'))
            inClass = line[at] == u'[';
    }
    return -1;
}

/// Whether a slash after this code starts a regular expression.
bool jsExpectsOperand(QStringView before)
{
    const QStringView code = before.trimmed();
    return code.isEmpty() || QStringView(u"(,=:[!&|?{};>").contains(code.back()) ||
           code.endsWith(u"return");
}

/// See JavaScriptColors::mask().
QString maskJsLine(QStringView line, int &state)
{
    QString out;
    while (out.size() < line.size()) {
        const qsizetype at = out.size();
        const QStringView rest = line.sliced(at);
        const QChar c = rest.front();
        qsizetype end = -1;
        QChar fill = u'"';
        if (state == JsInComment || (state == JsInCode && rest.startsWith(u"/*"))) {
            const qsizetype close = line.indexOf(u"*/", state == JsInComment ? at : at + 2);
            end = close < 0 ? -1 : close + 2;
            state = close < 0 ? JsInComment : JsInCode;
            fill = u'#';
        } else if (state == JsInTemplate || c == u'`') {
            end = jsLiteralEnd(line, state == JsInTemplate ? at : at + 1, u'`');
            state = end < 0 ? JsInTemplate : JsInCode;
        } else if (rest.startsWith(u"//")) {
            fill = u'#';
        } else if (c == u'"' || c == u'\'' || (c == u'/' && jsExpectsOperand(out))) {
            end = jsLiteralEnd(line, at + 1, c);
        } else {
            end = at + 1;
            fill = c;
        }
        out.resize(end < 0 ? line.size() : end, fill);
    }
    return out;
}

} // namespace

JavaScriptColors::JavaScriptColors(QObject *parent)
    : UnitColors(parent)
{
    connect(this, &JavaScriptColors::callColorChanged, this, &UnitColors::colorsChanged);
}

QString JavaScriptColors::mask(const QString &text) const
{
    int state = JsInCode;
    QStringList lines = text.split(u'\n');
    for (QString &line : lines)
        line = maskJsLine(line, state);
    return lines.join(u'\n');
}

void JavaScriptColors::highlightBlock(const QString &text)
{
    static const QRegularExpression token(
        R"re((#+)|("+)|(?<![\w$.])(?:(as|async|await|enum|implements|interface|private|readonly)re"
        R"re(|break|case|catch|class|const|continue|default|delete|do)re"
        R"re(|else|export|extends|finally|for|from|function|if|import|in|instanceof|let|new|of)re"
        R"re(|return|static|super|switch|this|throw|try|typeof|var|void|while|yield))re"
        R"re(|(\d[\w.]*|true|false|null|undefined))(?![\w$])|(?<![\w$])([\w$]++)(?=\())re");
    int state = qMax(0, previousBlockState());
    const QString code = maskJsLine(text, state);
    setCurrentBlockState(state);
    const std::array colors{m_remark, m_name, m_section, m_specifier, m_call};
    for (const QRegularExpressionMatch &match : token.globalMatch(code))
        setFormat(
            int(match.capturedStart()), int(match.capturedLength()),
            colors.at(size_t(match.lastCapturedIndex() - 1)));
}

} // namespace qd::charts
