// SPDX-License-Identifier: GPL-3.0-or-later
#include "row_painter.h"

#include "cell_texts.h"
#include "state_mark.h"

#include <QPainter>
#include <cmath>

namespace qd::charts {
namespace {

constexpr int kMarkWidth = 16;

void paintText(QPainter &painter, const QRectF &box, const QStaticText &text, bool toTheRight)
{
    const QSizeF size = text.size();
    const double left = toTheRight ? box.right() - size.width() : box.left();
    painter.drawStaticText(QPointF(left, std::round(box.center().y() - size.height() / 2)), text);
}

void paintGround(
    QPainter &painter, const QRectF &box, const RowStyle &style, const RowContent &content)
{
    if (!content.current && !content.hovered && !content.selected && !content.outlined)
        return;
    painter.setPen(Qt::NoPen);
    const QColor idle = content.hovered ? style.hover : style.ground;
    painter.setBrush(content.current || content.selected ? style.current : idle);
    painter.drawRoundedRect(
        box.adjusted(style.inset, 0, -style.inset, 0), style.radius, style.radius);
    if (content.selected)
        painter.fillRect(QRectF(style.inset, 4, 3, box.height() - 8), style.accent);
    if (content.outlined) {
        painter.setPen(style.accent);
        painter.setBrush(Qt::NoBrush);
        painter.drawRoundedRect(
            box.adjusted(style.inset + 0.5, 0.5, -style.inset - 0.5, -0.5), style.radius,
            style.radius);
    }
}

} // namespace

double textWidth(const PaintedColumn &column, const RowStyle &style)
{
    return column.width - style.gap - (column.state ? kMarkWidth : 0);
}

void paintRow(
    QPainter &painter, const QRectF &box, const RowStyle &style, const RowContent &content,
    CellTexts &texts)
{
    painter.setRenderHint(QPainter::Antialiasing);
    paintGround(painter, box, style, content);
    const QColor toneColor = style.tones.value(content.tone, style.text);
    double left = box.left() + style.margin;
    for (const PaintedColumn &column : style.columns) {
        QRectF cell(left, box.top(), column.width - style.gap, box.height());
        left += column.width;
        if (column.state) {
            paintMark(painter, {cell.left() + 5, cell.center().y()}, content.tone, toneColor);
            cell.setLeft(cell.left() + kMarkWidth);
        }
        painter.setPen(column.state ? toneColor : column.quiet ? style.quiet : style.text);
        const QString text = content.cells.value(column.cell);
        if (text.isEmpty() || cell.width() <= 0)
            continue;
        const QFont &font = column.mono ? style.mono : style.font;
        painter.setFont(font);
        paintText(painter, cell, texts.laidOut(text, cell.width(), font), column.number);
    }
}

} // namespace qd::charts
