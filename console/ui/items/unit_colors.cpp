// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_colors.h"

#include <QTextCursor>

namespace qd::charts {
namespace {

/// Of a line: whether the next one belongs to it.
enum BlockState { Ends = 0, Continues = 1 };

} // namespace

UnitColors::UnitColors(QObject *parent)
    : QSyntaxHighlighter(parent)
{
    connect(this, &UnitColors::colorsChanged, this, &QSyntaxHighlighter::rehighlight);
}

void UnitColors::setTextDocument(QQuickTextDocument *document)
{
    if (document == m_document)
        return;
    m_document = document;
    setDocument(document ? document->textDocument() : nullptr);
    Q_EMIT textDocumentChanged();
}

void UnitColors::replace(int from, int to, const QString &text)
{
    if (!document())
        return;
    QTextCursor cursor(document());
    cursor.beginEditBlock();
    cursor.setPosition(from);
    cursor.setPosition(to, QTextCursor::KeepAnchor);
    cursor.insertText(text);
    cursor.endEditBlock();
}

void UnitColors::highlightBlock(const QString &text)
{
    const bool isContinued = previousBlockState() == Continues;
    const QString bare = text.trimmed();
    if (bare.startsWith(u'#') || bare.startsWith(u';')) {
        setFormat(0, int(text.size()), m_remark);
        setCurrentBlockState(isContinued ? Continues : Ends); // a remark ends no line
        return;
    }
    setCurrentBlockState(text.endsWith(u'\\') ? Continues : Ends);
    if (!isContinued && bare.startsWith(u'[')) {
        setFormat(0, int(text.size()), m_section);
        return;
    }
    const int equals = isContinued ? -1 : int(text.indexOf(u'='));
    if (equals > 0)
        setFormat(0, equals, m_name);
    colorSpecifiers(text, equals + 1);
}

void UnitColors::colorSpecifiers(const QString &text, int from)
{
    for (int at = from; at + 1 < text.size(); ++at) {
        if (text.at(at) != u'%')
            continue;
        setFormat(at, 2, m_specifier);
        ++at;
    }
}

} // namespace qd::charts
