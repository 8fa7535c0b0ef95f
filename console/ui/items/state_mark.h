// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QColor>
#include <QPointF>

class QPainter;

namespace qd::charts {

/// The shape of a state by its tone (models::Tone), as StateMark.qml: full disc good, ring busy,
/// diamond warning, square bad, dash neutral.
void paintMark(QPainter &painter, const QPointF &middle, int tone, const QColor &color);

} // namespace qd::charts
