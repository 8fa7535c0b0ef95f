// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "chart_base.h"
#include "console/models/common/map_data.h"

#include <QVariant>

namespace qd::charts {

/// A treemap of the nodes and their workloads. `colors` and `grounds` are indexed by tone.
class ClusterMap : public qd::charts::ChartBase {
    Q_OBJECT
    QML_ELEMENT
    /// A MapData.
    Q_PROPERTY(QVariant map READ map WRITE setMap NOTIFY cellsChanged)
    /// The visible tiles: each node, followed by its workloads if there is space for them.
    Q_PROPERTY(int count READ count NOTIFY cellsChanged)
    /// The cell with the keyboard focus. It follows its object when the map changes.
    Q_PROPERTY(int current MEMBER m_current NOTIFY currentChanged)
    Q_PROPERTY(QList<QColor> grounds MEMBER m_grounds NOTIFY styleChanged)
    Q_PROPERTY(QColor nodeColor MEMBER m_nodeColor NOTIFY styleChanged)
    Q_PROPERTY(QColor labelColor MEMBER m_labelColor NOTIFY styleChanged)
public:
    using ChartBase::ChartBase;

    QVariant map() const { return QVariant::fromValue(m_map); }
    void setMap(const QVariant &map);
    int count() const { return int(m_cells.size()); }
    /// The innermost cell at a point, or -1.
    Q_INVOKABLE int indexAt(double x, double y) const;
    /// The fields of its MapTile, `rect`, and `parent` (-1 for a node). Empty for an invalid index.
    Q_INVOKABLE QVariantMap cell(int index) const;
    /// The closest sibling in a direction, or `index` if there is none.
    Q_INVOKABLE int neighbor(int index, int dx, int dy) const;
    void paint(QPainter *painter) override;

Q_SIGNALS:
    void cellsChanged();
    void currentChanged();

private:
    struct Cell {
        const MapTile *tile;
        QRectF rect;
        int parent;
    };

    void geometryChange(const QRectF &now, const QRectF &before) override;
    void layOut(MapData map);
    void paintNode(QPainter &painter, const Cell &cell) const;
    void paintWorkload(QPainter &painter, const Cell &cell) const;
    QString amountText(qint64 amount) const;

    MapData m_map;
    std::vector<Cell> m_cells;
    int m_current = 0;
    QList<QColor> m_grounds;
    QColor m_nodeColor;
    QColor m_labelColor;
};

} // namespace qd::charts
