// SPDX-License-Identifier: GPL-3.0-or-later
#include "startup_chart.h"

#include <QPainter>
#include <algorithm>
#include <cmath>

namespace qd::charts {
namespace {

constexpr double kLeft = 12;
constexpr double kBarHeight = 12;
constexpr double kRight = 24;

/// A step of 1, 2 or 5 times a power of ten that makes about so many.
double stepFor(double whole, double most)
{
    const double rough = whole / most;
    const double power = std::pow(10, std::floor(std::log10(qMax(1.0, rough))));
    for (const double factor : {1.0, 2.0, 5.0}) {
        if (power * factor >= rough)
            return power * factor;
    }
    return power * 10;
}

QString momentText(double us, double step)
{
    if (step < 1'000)
        return QStringLiteral("%1 ms").arg(us / 1'000, 0, 'f', 1);
    if (step < 1'000'000)
        return us < 1'000'000 ? QStringLiteral("%1 ms").arg(us / 1'000, 0, 'f', 0)
                              : QStringLiteral("%1 s").arg(us / 1e6, 0, 'f', 1);
    return QStringLiteral("%1 s").arg(us / 1e6, 0, 'f', 0);
}

} // namespace

StartupChart::StartupChart(QQuickItem *parent)
    : ChartBase(parent)
{
    connect(this, &StartupChart::barsChanged, this, [this] { update(); });
}

void StartupChart::setBars(const QVariantList &bars)
{
    m_bars = bars;
    Q_EMIT barsChanged();
}

int StartupChart::rowAt(double y) const
{
    if (y < m_headHeight)
        return -1;
    const int row = int((y - m_headHeight + m_offset) / m_rowHeight);
    return row < m_bars.size() ? row : -1;
}

double StartupChart::xOf(double fraction) const
{
    return kLeft + fraction * qMax(1.0, width() - kLeft - kRight);
}

double StartupChart::topOf(qsizetype row) const
{
    return m_headHeight + double(row) * m_rowHeight - m_offset;
}

void StartupChart::paint(QPainter *painter)
{
    painter->setRenderHint(QPainter::Antialiasing);
    painter->setFont(font());
    const auto first = qsizetype(qMax(0.0, m_offset / m_rowHeight));
    const qsizetype last =
        std::min<qsizetype>(m_bars.size(), first + qsizetype(height() / m_rowHeight) + 2);
    painter->save();
    painter->setClipRect(QRectF(0, m_headHeight, width(), height() - m_headHeight));
    if (m_currentRow >= first && m_currentRow < last)
        painter->fillRect(QRectF(0, topOf(m_currentRow), width(), m_rowHeight), m_currentColor);
    painter->restore();
    paintAxis(painter);
    painter->setClipRect(QRectF(0, m_headHeight, width(), height() - m_headHeight));
    for (qsizetype row = 0; row < m_bars.size(); ++row)
        paintWait(painter, row);
    for (qsizetype row = first; row < last; ++row)
        paintRow(painter, row);
}

void StartupChart::paintAxis(QPainter *painter) const
{
    const QFontMetricsF metrics(font());
    const double step = stepFor(m_wholeUs, qMax(2.0, width() / 120));
    for (double us = 0; us <= m_wholeUs; us += step) {
        const double x = std::round(xOf(us / m_wholeUs)) + 0.5;
        painter->setPen(QPen(m_gridColor, 1));
        painter->drawLine(QPointF(x, m_headHeight - 4), QPointF(x, height()));
        const QString text = us == 0 ? QStringLiteral("0") : momentText(us, step);
        const double wide = metrics.horizontalAdvance(text);
        painter->setPen(m_textColor);
        painter->drawText(
            QPointF(qBound(2.0, x - wide / 2, width() - wide - 2), m_headHeight - 8), text);
    }
}

/// From the end of what was waited for down to where this one begins.
void StartupChart::paintWait(QPainter *painter, qsizetype row) const
{
    const QVariantMap bar = m_bars.at(row).toMap();
    const int before = bar.value(QStringLiteral("before"), -1).toInt();
    const bool isCritical = bar.value(QStringLiteral("isCritical")).toBool();
    if (before < 0 || before >= m_bars.size() || (!isCritical && row != m_currentRow))
        return;
    const double from = xOf(m_bars.at(before).toMap().value(QStringLiteral("to")).toDouble());
    const double to = xOf(bar.value(QStringLiteral("from")).toDouble());
    const double high = topOf(before) + m_rowHeight / 2.0;
    const double low = topOf(row) + m_rowHeight / 2.0;
    if (qMax(high, low) < m_headHeight || qMin(high, low) > height())
        return;
    painter->setPen(QPen(
        isCritical ? m_criticalColor : m_textColor, 1.2,
        isCritical ? Qt::SolidLine : Qt::DashLine));
    painter->drawLine(QPointF(from, high), QPointF(from, low));
    painter->drawLine(QPointF(from, low), QPointF(to, low));
}

void StartupChart::paintRow(QPainter *painter, qsizetype row) const
{
    const QVariantMap bar = m_bars.at(row).toMap();
    const QFontMetricsF metrics(font());
    const bool isCritical = bar.value(QStringLiteral("isCritical")).toBool();
    const double from = xOf(bar.value(QStringLiteral("from")).toDouble());
    const double to = qMax(from + 2, xOf(bar.value(QStringLiteral("to")).toDouble()));
    const QRectF box(from, topOf(row) + (m_rowHeight - kBarHeight) / 2, to - from, kBarHeight);
    const QColor color = colorOf(bar.value(QStringLiteral("tone")).toInt());
    if (bar.value(QStringLiteral("isOver"), true).toBool()) {
        painter->fillRect(box, color);
    } else { // it goes on
        painter->fillRect(box, QBrush(color, Qt::BDiagPattern));
        painter->setPen(QPen(color, 1));
        painter->drawRect(box);
    }
    if (isCritical)
        painter->fillRect(
            QRectF(box.left(), box.bottom() + 1, qMax(6.0, box.width()), 3), m_criticalColor);
    // The name stands where there is more room for it.
    const QString took = bar.value(QStringLiteral("text")).toString();
    const bool toTheLeft = to > width() * 0.6 && from > width() - to;
    const double room = (toTheLeft ? from - kLeft : width() - to - kLeft) - 12;
    const double tookWide = metrics.horizontalAdvance(took) + 8;
    const QString whole = bar.value(QStringLiteral("name")).toString().simplified();
    const QString name = metrics.elidedText(whole, Qt::ElideMiddle, qMax(40.0, room - tookWide));
    const double nameWide = metrics.horizontalAdvance(name);
    const double base = topOf(row) + (m_rowHeight + metrics.ascent() - metrics.descent()) / 2;
    if (name != whole && metrics.horizontalAdvance(whole) + tookWide + 16 < box.width()) {
        painter->setPen(m_groundColor); // a bar that leaves no room beside it has some itself
        painter->drawText(QPointF(box.left() + 8, base), whole + u' ' + took);
        return;
    }
    const double left = toTheLeft ? from - 8 - nameWide - tookWide : to + 8;
    painter->setPen(isCritical ? m_criticalColor : m_nameColor);
    painter->drawText(QPointF(left, base), name);
    painter->setPen(m_textColor);
    painter->drawText(QPointF(left + nameWide + 8, base), took);
}

} // namespace qd::charts
