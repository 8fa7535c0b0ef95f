// SPDX-License-Identifier: GPL-3.0-or-later
#include "yaml_colors.h"

#include <QRegularExpression>

namespace qd::charts {

// The block state is the column of the key whose block scalar is open, or -1.
void YamlColors::highlightBlock(const QString &text)
{
    static const QRegularExpression key(R"(^\s*(?:- +)?([\w./-]+|"[^"]*"):(?:\s+([|>])|\s|$))");
    static const QRegularExpression literal(R"([:-] +(-?\d+(?:\.\d+)?|true|false|null)(?: +#|$))");
    static const QRegularExpression content(R"(\S)");
    static const QRegularExpression comment(R"re(^(?:[^"'#]|"[^"]*"|'[^']*'|(?<=\S)#)*+(#.*))re");
    static const QRegularExpression variable(R"(\$(?:public|private)_ipv[46])");
    for (const QRegularExpressionMatch &match : variable.globalMatch(text))
        setFormat(int(match.capturedStart()), int(match.capturedLength()), m_specifier);
    const qsizetype indent = text.indexOf(content);
    if (previousBlockState() >= 0 && (indent < 0 || indent > previousBlockState())) {
        setCurrentBlockState(previousBlockState());
        return;
    }
    const QRegularExpressionMatch match = key.match(text);
    const int column = int(match.capturedStart(1));
    setCurrentBlockState(match.capturedLength(2) > 0 ? column : -1);
    if (match.hasMatch())
        setFormat(column, int(match.capturedLength(1)), column == 0 ? m_section : m_name);
    if (const QRegularExpressionMatch value = literal.match(text); value.hasMatch())
        setFormat(int(value.capturedStart(1)), int(value.capturedLength(1)), m_specifier);
    if (const QRegularExpressionMatch remark = comment.match(text); remark.hasMatch())
        setFormat(int(remark.capturedStart(1)), int(remark.capturedLength(1)), m_remark);
}

} // namespace qd::charts
