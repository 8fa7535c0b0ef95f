// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/link_rewriter.h"

#include <QRegularExpression>

namespace qd::kube::server {

LinkRewriter::LinkRewriter(const QByteArray &prefix)
    : m_prefix(prefix.toPercentEncoding("/:%"))
{
}

QByteArray LinkRewriter::feed(QByteArrayView bytes)
{
    QByteArray out;
    for (const char c : bytes) {
        if (c == '<' || m_tag.size() == kMaxTagBytes)
            out += finish();
        (c == '<' || !m_tag.isEmpty() ? m_tag : out) += c;
        if (c == '>' && !m_tag.isEmpty())
            out += rewritten(finish());
    }
    return out;
}

QByteArray LinkRewriter::rewritten(const QByteArray &tag)
{
    const QByteArray start = tag.left(8).toLower();
    if (m_isInScript) {
        m_isInScript = start != "</script";
        return tag;
    }
    m_isInScript = start.startsWith("<script");
    static const QRegularExpression link(
        R"(\s(?:action|background|cite|data|formaction|href|poster|src)\s*+=\s*+["']?(?=/[^/]))",
        QRegularExpression::CaseInsensitiveOption);
    const QString text = QString::fromLatin1(tag.constData(), tag.size());
    QByteArray out;
    qsizetype copied = 0;
    for (const QRegularExpressionMatch &match : link.globalMatch(text)) {
        out += tag.sliced(copied, match.capturedEnd() - copied);
        copied = match.capturedEnd();
        if (!QByteArrayView(tag).sliced(copied).startsWith(m_prefix))
            out += m_prefix;
    }
    return out + tag.sliced(copied);
}

} // namespace qd::kube::server
