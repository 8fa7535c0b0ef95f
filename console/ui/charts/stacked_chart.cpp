// SPDX-License-Identifier: GPL-3.0-or-later
#include "stacked_chart.h"

#include <QDateTime>
#include <QPainter>

namespace qd::charts {

void StackedChart::paint(QPainter *painter)
{
    const QRectF plot = boundingRect().adjusted(36, 8, 0, -20);
    if (m_to <= m_from || plot.isEmpty())
        return;
    QList<double> edges;
    QList<QVariantList> counts;
    int maximum = 1;
    for (const QVariant &sample : std::as_const(m_samples)) {
        const QVariantMap fields = sample.toMap();
        const double part = (fields.value("time").toDouble() - m_from) / (m_to - m_from);
        // The newest sample is always visible, even if the agent's clock is ahead.
        edges.append(qRound(plot.left() + std::clamp(part, 0.0, 0.995) * plot.width()));
        counts.append(fields.value("counts").toList());
        int total = 0;
        for (const QVariant &count : counts.constLast())
            total += count.toInt();
        maximum = std::max(maximum, total);
    }
    edges.append(plot.right());
    painter->setRenderHint(QPainter::Antialiasing, false);
    paintAxes(painter, plot, maximum);
    const auto yOf = [&](int count) {
        return qRound(plot.bottom() - plot.height() * count / maximum);
    };
    for (qsizetype sample = 0; sample < counts.size(); ++sample) {
        int below = 0;
        for (qsizetype series = 0; series < counts.at(sample).size(); ++series) {
            const int above = below + counts.at(sample).at(series).toInt();
            const QRectF area(
                QPointF(edges.at(sample), yOf(above)), QPointF(edges.at(sample + 1), yOf(below)));
            below = above;
            if (area.isEmpty())
                continue;
            QColor color = colorOf(series);
            painter->fillRect(QRectF(area.topLeft(), QSizeF(area.width(), 2)), color);
            color.setAlphaF(0.4F);
            painter->fillRect(area, color);
        }
    }
}

void StackedChart::paintAxes(QPainter *painter, const QRectF &plot, int maximum) const
{
    painter->setFont(font());
    for (const int count : QSet<int>{0, maximum / 2, maximum}) {
        const double y = qRound(plot.bottom() - plot.height() * count / maximum);
        painter->fillRect(QRectF(plot.left(), y, plot.width(), 1), m_gridColor);
        painter->setPen(m_textColor);
        painter->drawText(
            QRectF(0, y - 8, plot.left() - 6, 16), Qt::AlignRight | Qt::AlignVCenter,
            QString::number(count));
    }
    const double minutes = (m_to - m_from) / 60'000;
    const QString format = minutes > 24 * 60 ? tr("d MMM HH:mm")
                           : minutes > 10    ? "HH:mm"
                                             : "HH:mm:ss";
    constexpr int kIntervals = 4;
    for (int tick = 0; tick <= kIntervals; ++tick) {
        const double part = double(tick) / kIntervals;
        const auto time = QDateTime::fromMSecsSinceEpoch(qint64(m_from + part * (m_to - m_from)));
        const QString label = tick == kIntervals ? tr("now") : time.toString(format);
        const int labelWidth = painter->fontMetrics().horizontalAdvance(label);
        const double x = plot.left() + part * plot.width() - labelWidth / 2.0;
        painter->drawText(
            QPointF(std::min(x, plot.right() - labelWidth), plot.bottom() + 16), label);
    }
}

} // namespace qd::charts
