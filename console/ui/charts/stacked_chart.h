// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "chart_base.h"

namespace qd::charts {

/// Counts over time as stacked steps, the first series at the bottom. A sample holds until the
/// next.
class StackedChart : public qd::charts::ChartBase {
    Q_OBJECT
    QML_ELEMENT
    /// {time, counts} each, oldest first. Times are milliseconds since 1970.
    Q_PROPERTY(QVariantList samples MEMBER m_samples NOTIFY styleChanged)
    Q_PROPERTY(double from MEMBER m_from NOTIFY styleChanged)
    Q_PROPERTY(double to MEMBER m_to NOTIFY styleChanged)

public:
    using ChartBase::ChartBase;

    void paint(QPainter *painter) override;

private:
    void paintAxes(QPainter *painter, const QRectF &plot, int maximum) const;

    QVariantList m_samples;
    double m_from = 0;
    double m_to = 0;
};

} // namespace qd::charts
