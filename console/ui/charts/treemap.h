// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QRectF>

namespace qd::charts {

/// Divides `area` in proportion to the positive `weights`, in reading order, into rows or columns
/// of rectangles whose width is about `aspect` times their height.
QList<QRectF> layOutTreemap(const QList<double> &weights, QRectF area, double aspect = 1);

} // namespace qd::charts
