// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "chart_base.h"

#include <QSizeF>
#include <QVariant>

namespace qd::charts {

/// Boxes with names, and lines between them, of which a window is seen: moved and zoomed.
// The whole name of the base, for the tools that read QML's types.
class GraphChart : public qd::charts::ChartBase {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QVariantList boxes MEMBER m_boxes WRITE setBoxes NOTIFY graphChanged)
    Q_PROPERTY(QVariantList lines MEMBER m_lines WRITE setLines NOTIFY graphChanged)
    Q_PROPERTY(QSizeF extent MEMBER m_extent NOTIFY graphChanged)
    Q_PROPERTY(QString current MEMBER m_current NOTIFY styleChanged)
    Q_PROPERTY(double zoom READ zoom NOTIFY windowChanged)
    Q_PROPERTY(QColor boxColor MEMBER m_boxColor NOTIFY styleChanged)
    Q_PROPERTY(QColor edgeColor MEMBER m_edgeColor NOTIFY styleChanged)
    Q_PROPERTY(QColor strongColor MEMBER m_strongColor NOTIFY styleChanged)
    Q_PROPERTY(QColor litColor MEMBER m_litColor NOTIFY styleChanged)
public:
    explicit GraphChart(QQuickItem *parent = nullptr);

    /// {name, state, tone, x, y, width, height, isRoot, isLit} each; `colors` are the tones'.
    /// An optional `label` is painted in place of the name.
    void setBoxes(const QVariantList &boxes);
    /// {points: [x, y, x, y ...], isStrong, isLit} each.
    void setLines(const QVariantList &lines);
    double zoom() const { return m_zoom; }
    /// The box under a point of the item; empty: none.
    Q_INVOKABLE QString nameAt(double x, double y) const;
    Q_INVOKABLE void panBy(double dx, double dy);
    /// The point of the picture that is under (x, y) stays there.
    Q_INVOKABLE void zoomAt(double x, double y, double factor);
    /// All of it, as far as it can still be read; else the root in the middle.
    Q_INVOKABLE void fit();
    void paint(QPainter *painter) override;

Q_SIGNALS:
    void graphChanged();
    void windowChanged();

private:
    void paintLine(QPainter *painter, const QVariantMap &line) const;
    void paintBox(QPainter *painter, const QVariantMap &box) const;
    void keepInSight();

    QVariantList m_boxes;
    QVariantList m_lines;
    QSizeF m_extent;
    QString m_current;
    QColor m_boxColor = Qt::white;
    QColor m_edgeColor = Qt::gray;
    QColor m_strongColor = Qt::black;
    QColor m_litColor = Qt::blue;
    double m_zoom = 1;
    QPointF m_origin; ///< where the picture's corner is in the item
};

} // namespace qd::charts
