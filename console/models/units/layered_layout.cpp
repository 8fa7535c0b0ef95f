// SPDX-License-Identifier: GPL-3.0-or-later
#include "layered_layout.h"

#include <algorithm>
#include <numeric>
#include <vector>

namespace qd::models {
namespace {

constexpr int kSweeps = 6;

/// A place in a column: a node's box, or a point where a long edge passes.
struct Spot {
    int column = 0;
    double height = 0;
    double y = 0;
    std::vector<int> before; ///< spots to the left that lead here
    std::vector<int> after;
};

class Sugiyama {
public:
    Sugiyama(int nodes, const QList<GraphEdge> &edges, const LayoutSpacing &spacing)
        : m_nodes(nodes)
        , m_edges(edges)
        , m_spacing(spacing)
    {
    }
    GraphLayout run()
    {
        breakCircles();
        chooseColumns();
        makeSpots();
        orderColumns();
        placeRows();
        return result();
    }

private:
    bool isEdge(qsizetype i) const
    {
        const GraphEdge &edge = m_edges.at(i);
        const bool known =
            edge.from >= 0 && edge.to >= 0 && edge.from < m_nodes && edge.to < m_nodes;
        return known && edge.from != edge.to;
    }

    /// An edge back to a node that is being walked from is turned round. Without recursion: a chain
    /// of units may be long.
    void breakCircles()
    {
        std::vector<std::vector<qsizetype>> out(size_t(m_nodes), std::vector<qsizetype>{});
        for (qsizetype i = 0; i < m_edges.size(); ++i) {
            if (isEdge(i))
                out[size_t(m_edges.at(i).from)].push_back(i);
        }
        m_turned.assign(size_t(m_edges.size()), false);
        enum { Unseen, Open, Closed };
        std::vector<int> state(size_t(m_nodes), Unseen);
        for (int root = 0; root < m_nodes; ++root) {
            std::vector<std::pair<int, size_t>> walk;
            if (state[size_t(root)] == Unseen)
                walk.emplace_back(root, 0);
            while (!walk.empty()) {
                const int node = walk.back().first;
                state[size_t(node)] = Open;
                if (walk.back().second == out[size_t(node)].size()) {
                    state[size_t(node)] = Closed;
                    walk.pop_back();
                    continue;
                }
                const qsizetype edge = out[size_t(node)][walk.back().second++];
                const int to = m_edges.at(edge).to;
                if (state[size_t(to)] == Open)
                    m_turned[size_t(edge)] = true;
                else if (state[size_t(to)] == Unseen)
                    walk.emplace_back(to, 0);
            }
        }
    }

    std::pair<int, int> ends(qsizetype i) const
    {
        const GraphEdge &edge = m_edges.at(i);
        return m_turned[size_t(i)] ? std::pair(edge.to, edge.from) : std::pair(edge.from, edge.to);
    }

    /// The longest way from the left decides; then what nothing leads to stands beside what it
    /// leads to.
    void chooseColumns()
    {
        m_columns.assign(size_t(m_nodes), 0);
        bool moved = true;
        for (int round = 0; moved && round <= m_nodes; ++round) {
            moved = false;
            for (qsizetype i = 0; i < m_edges.size(); ++i) {
                if (!isEdge(i))
                    continue;
                const auto [from, to] = ends(i);
                const int wanted = m_columns[size_t(from)] + 1;
                if (m_columns[size_t(to)] < wanted) {
                    m_columns[size_t(to)] = wanted;
                    moved = true;
                }
            }
        }
        std::vector<int> nearest(size_t(m_nodes), m_nodes);
        std::vector<bool> isLedTo(size_t(m_nodes), false);
        for (qsizetype i = 0; i < m_edges.size(); ++i) {
            if (!isEdge(i))
                continue;
            const auto [from, to] = ends(i);
            nearest[size_t(from)] = std::min(nearest[size_t(from)], m_columns[size_t(to)] - 1);
            isLedTo[size_t(to)] = true;
        }
        for (size_t node = 0; node < size_t(m_nodes); ++node) {
            if (!isLedTo[node] && nearest[node] < m_nodes)
                m_columns[node] = std::max(m_columns[node], nearest[node]);
        }
    }

    void makeSpots()
    {
        int widest = 0;
        for (int node = 0; node < m_nodes; ++node) {
            m_spots.push_back({m_columns[size_t(node)], m_spacing.boxHeight, 0, {}, {}});
            widest = std::max(widest, m_columns[size_t(node)]);
        }
        m_through.resize(size_t(m_edges.size()));
        for (qsizetype i = 0; i < m_edges.size(); ++i) {
            if (!isEdge(i))
                continue;
            const auto [from, to] = ends(i);
            int last = from;
            for (int column = m_columns[size_t(from)] + 1; column < m_columns[size_t(to)];
                 ++column) {
                const int spot = int(m_spots.size());
                m_spots.push_back({column, m_spacing.rowGap, 0, {}, {}});
                tie(last, spot);
                m_through[size_t(i)].push_back(spot);
                last = spot;
            }
            tie(last, to);
        }
        m_inColumn.resize(size_t(widest) + 1);
        for (size_t spot = 0; spot < m_spots.size(); ++spot)
            m_inColumn[size_t(m_spots[spot].column)].push_back(int(spot));
    }

    void tie(int from, int to)
    {
        m_spots[size_t(from)].after.push_back(to);
        m_spots[size_t(to)].before.push_back(from);
    }

    /// Each column by where its neighbours stand, to the right and back again.
    void orderColumns()
    {
        m_place.assign(m_spots.size(), 0);
        for (auto &column : m_inColumn)
            number(column);
        const int last = int(m_inColumn.size()) - 1;
        for (int sweep = 0; sweep < kSweeps; ++sweep) {
            if (sweep % 2 == 0) {
                for (int i = 1; i <= last; ++i)
                    orderBy(m_inColumn[size_t(i)], &Spot::before);
            } else {
                for (int i = last - 1; i >= 0; --i)
                    orderBy(m_inColumn[size_t(i)], &Spot::after);
            }
        }
    }
    void number(const std::vector<int> &column)
    {
        for (size_t i = 0; i < column.size(); ++i)
            m_place[size_t(column[i])] = double(i);
    }
    double middleOf(int spot, std::vector<int> Spot::*side, const std::vector<double> &of) const
    {
        const std::vector<int> &around = m_spots[size_t(spot)].*side;
        if (around.empty())
            return of[size_t(spot)];
        double sum = 0;
        for (const int other : around)
            sum += of[size_t(other)];
        return sum / double(around.size());
    }
    void orderBy(std::vector<int> &column, std::vector<int> Spot::*side)
    {
        std::vector<std::pair<double, int>> wanted;
        for (const int spot : column)
            wanted.emplace_back(middleOf(spot, side, m_place), spot);
        std::stable_sort(wanted.begin(), wanted.end(), [](const auto &a, const auto &b) {
            return a.first < b.first;
        });
        for (size_t i = 0; i < wanted.size(); ++i)
            column[i] = wanted[i].second;
        number(column);
    }

    /// First as close as they may stand, then each column towards its neighbours.
    void placeRows()
    {
        m_middle.assign(m_spots.size(), 0);
        for (const auto &column : m_inColumn) {
            double y = 0;
            for (const int spot : column) {
                m_middle[size_t(spot)] = y + m_spots[size_t(spot)].height / 2;
                y += m_spots[size_t(spot)].height + m_spacing.rowGap;
            }
            for (const int spot : column)
                m_middle[size_t(spot)] -= y / 2;
        }
        const int last = int(m_inColumn.size()) - 1;
        for (int sweep = 0; sweep < kSweeps; ++sweep) {
            for (int i = 1; i <= last; ++i)
                pull(m_inColumn[size_t(i)], &Spot::before);
            for (int i = last - 1; i >= 0; --i)
                pull(m_inColumn[size_t(i)], &Spot::after);
        }
    }
    double apart(int above, int below) const
    {
        return (m_spots[size_t(above)].height + m_spots[size_t(below)].height) / 2 +
               m_spacing.rowGap;
    }
    void pull(const std::vector<int> &column, std::vector<int> Spot::*side)
    {
        std::vector<double> down(column.size());
        std::vector<double> up(column.size());
        for (size_t i = 0; i < column.size(); ++i) {
            down[i] = middleOf(column[i], side, m_middle);
            if (i > 0)
                down[i] = std::max(down[i], down[i - 1] + apart(column[i - 1], column[i]));
        }
        for (size_t i = column.size(); i-- > 0;) {
            up[i] = middleOf(column[i], side, m_middle);
            if (i + 1 < column.size())
                up[i] = std::min(up[i], up[i + 1] - apart(column[i], column[i + 1]));
        }
        // Both keep the order and the gaps, and so does their mean.
        for (size_t i = 0; i < column.size(); ++i)
            m_middle[size_t(column[i])] = (down[i] + up[i]) / 2;
    }

    double left(int column) const { return column * (m_spacing.boxWidth + m_spacing.columnGap); }

    GraphLayout result() const
    {
        GraphLayout out;
        double top = 0;
        double bottom = 0;
        for (size_t spot = 0; spot < m_spots.size(); ++spot) {
            const double half = m_spots[spot].height / 2;
            top = spot == 0 ? m_middle[spot] - half : std::min(top, m_middle[spot] - half);
            bottom = spot == 0 ? m_middle[spot] + half : std::max(bottom, m_middle[spot] + half);
        }
        for (int node = 0; node < m_nodes; ++node) {
            const int column = m_columns[size_t(node)];
            out.columns.append(column);
            out.boxes.append(
                {left(column), m_middle[size_t(node)] - m_spacing.boxHeight / 2 - top});
        }
        for (qsizetype i = 0; i < m_edges.size(); ++i)
            out.routes.append(isEdge(i) ? route(i, top) : QList<QPointF>());
        const double columns = double(m_inColumn.size());
        const double width =
            m_nodes == 0 ? 0 : columns * m_spacing.boxWidth + (columns - 1) * m_spacing.columnGap;
        out.size = {width, bottom - top};
        return out;
    }
    QList<QPointF> route(qsizetype i, double top) const
    {
        const auto [from, to] = ends(i);
        QList<QPointF> points;
        points.append(
            {left(m_columns[size_t(from)]) + m_spacing.boxWidth, m_middle[size_t(from)] - top});
        for (const int spot : m_through[size_t(i)]) {
            const double x = left(m_spots[size_t(spot)].column);
            const double y = m_middle[size_t(spot)] - top;
            points.append({x, y});
            points.append({x + m_spacing.boxWidth, y});
        }
        points.append({left(m_columns[size_t(to)]), m_middle[size_t(to)] - top});
        if (m_turned[size_t(i)])
            std::reverse(points.begin(), points.end());
        return points;
    }

    int m_nodes;
    const QList<GraphEdge> &m_edges;
    const LayoutSpacing &m_spacing;
    std::vector<bool> m_turned;
    std::vector<int> m_columns;
    std::vector<Spot> m_spots;
    std::vector<std::vector<int>> m_through; ///< of each edge, the spots that it passes
    std::vector<std::vector<int>> m_inColumn;
    std::vector<double> m_place;
    std::vector<double> m_middle;
};

} // namespace

GraphLayout layOut(int nodes, const QList<GraphEdge> &edges, const LayoutSpacing &spacing)
{
    return Sugiyama(qMax(0, nodes), edges, spacing).run();
}

} // namespace qd::models
