// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/charts/treemap.h"

#include <numeric>

namespace qd::charts {

QList<QRectF> layOutTreemap(const QList<double> &weights, QRectF area, double aspect)
{
    if (area.isEmpty())
        return QList<QRectF>(weights.size());
    QList<QRectF> rectangles;
    double remaining = std::accumulate(weights.begin(), weights.end(), 0.0);
    while (rectangles.size() < weights.size()) {
        // The next strip lies along the shorter side, and grows while its worst shape improves.
        const bool isColumn = area.width() > area.height() * aspect;
        const double length = isColumn ? area.height() : area.width() / aspect;
        const double depth = isColumn ? area.width() / aspect : area.height();
        qsizetype end = rectangles.size();
        double sum = 0;
        double smallest = weights[end];
        double largest = smallest;
        for (double best = qInf(); end < weights.size(); ++end) {
            const double grown = sum + weights[end];
            smallest = std::min(smallest, weights[end]);
            largest = std::max(largest, weights[end]);
            const double ratio = depth * grown / remaining / (length / grown);
            const double worst = std::max(ratio / smallest, largest / ratio);
            if (worst > best)
                break;
            best = worst;
            sum = grown;
        }
        const double share = end == weights.size() ? 1 : sum / remaining;
        const QSizeF strip(
            area.width() * (isColumn ? share : 1), area.height() * (isColumn ? 1 : share));
        for (QPointF corner = area.topLeft(); rectangles.size() < end;) {
            const double part = weights[rectangles.size()] / sum;
            const QSizeF size(
                strip.width() * (isColumn ? 1 : part), strip.height() * (isColumn ? part : 1));
            rectangles.append({corner, size});
            corner += isColumn ? QPointF(0, size.height()) : QPointF(size.width(), 0);
        }
        area.adjust(isColumn ? strip.width() : 0, isColumn ? 0 : strip.height(), 0, 0);
        remaining -= sum;
    }
    return rectangles;
}

} // namespace qd::charts
