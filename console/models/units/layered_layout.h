// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QPointF>
#include <QSizeF>

/// A directed graph as a picture in columns: every edge leads to the right, but for those that
/// close a circle. Pure, and the same every time.
namespace qd::models {

struct GraphEdge {
    int from = 0;
    int to = 0;
};

struct LayoutSpacing {
    double boxWidth = 210;
    double boxHeight = 30;
    double columnGap = 70;
    double rowGap = 10;
};

struct GraphLayout {
    QList<int> columns;           ///< of each node
    QList<QPointF> boxes;         ///< the top left corner of each node
    QList<QList<QPointF>> routes; ///< of each edge: the points that its line goes through
    QSizeF size;
};

/// Errors there are none: edges that name no node are left without a route.
GraphLayout layOut(int nodes, const QList<GraphEdge> &edges, const LayoutSpacing &spacing = {});

} // namespace qd::models
