// SPDX-License-Identifier: GPL-3.0-or-later
#include "state_mark.h"

#include <QPainter>

namespace qd::charts {
namespace {

/// The tones of models::Tone.
enum Tone { Neutral, Good, Busy, Warn, Bad };

} // namespace

void paintMark(QPainter &painter, const QPointF &middle, int tone, const QColor &color)
{
    painter.setPen(Qt::NoPen);
    painter.setBrush(color);
    switch (tone) {
    case Good:
        painter.drawEllipse(middle, 4, 4);
        break;
    case Busy:
        painter.setBrush(Qt::NoBrush);
        painter.setPen(QPen(color, 2));
        painter.drawEllipse(middle, 3, 3);
        break;
    case Warn:
        painter.drawPolygon(QPolygonF(
            {middle + QPointF(0, -5), middle + QPointF(5, 0), middle + QPointF(0, 5),
             middle + QPointF(-5, 0)}));
        break;
    case Bad:
        painter.drawRoundedRect(QRectF(middle - QPointF(4, 4), QSizeF(8, 8)), 1, 1);
        break;
    default:
        painter.drawRoundedRect(QRectF(middle - QPointF(4, 1), QSizeF(8, 2)), 1, 1);
        break;
    }
}

} // namespace qd::charts
