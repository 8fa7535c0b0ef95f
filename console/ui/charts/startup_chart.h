// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "chart_base.h"

#include <QVariant>

namespace qd::charts {

/// When each unit of a node began to start and was there: a bar a row, over the time since the
/// first. Only the rows that are in sight are painted.
// The whole name of the base, for the tools that read QML's types.
class StartupChart : public qd::charts::ChartBase {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QVariantList bars MEMBER m_bars WRITE setBars NOTIFY barsChanged)
    Q_PROPERTY(double wholeUs MEMBER m_wholeUs NOTIFY barsChanged)
    Q_PROPERTY(double offset MEMBER m_offset NOTIFY styleChanged)
    Q_PROPERTY(int rowHeight MEMBER m_rowHeight NOTIFY styleChanged)
    Q_PROPERTY(int headHeight MEMBER m_headHeight NOTIFY styleChanged)
    Q_PROPERTY(int currentRow MEMBER m_currentRow NOTIFY styleChanged)
    Q_PROPERTY(QColor groundColor MEMBER m_groundColor NOTIFY styleChanged)
    Q_PROPERTY(QColor currentColor MEMBER m_currentColor NOTIFY styleChanged)
    Q_PROPERTY(QColor criticalColor MEMBER m_criticalColor NOTIFY styleChanged)
    Q_PROPERTY(QColor nameColor MEMBER m_nameColor NOTIFY styleChanged)
public:
    explicit StartupChart(QQuickItem *parent = nullptr);

    /// {name, tone, from, to (fractions), text, before (row, or -1), isCritical, isOver} each;
    /// `colors` are the tones'.
    void setBars(const QVariantList &bars);
    /// The row at a height of the item; -1: none.
    Q_INVOKABLE int rowAt(double y) const;
    void paint(QPainter *painter) override;

Q_SIGNALS:
    void barsChanged();

private:
    double xOf(double fraction) const;
    double topOf(qsizetype row) const;
    void paintAxis(QPainter *painter) const;
    void paintRow(QPainter *painter, qsizetype row) const;
    void paintWait(QPainter *painter, qsizetype row) const;

    QVariantList m_bars;
    double m_wholeUs = 1;
    double m_offset = 0; ///< how far the rows are scrolled
    int m_rowHeight = 24;
    int m_headHeight = 26;
    int m_currentRow = -1;
    QColor m_groundColor = Qt::white;
    QColor m_currentColor = Qt::lightGray;
    QColor m_criticalColor = Qt::red;
    QColor m_nameColor = Qt::black;
};

} // namespace qd::charts
