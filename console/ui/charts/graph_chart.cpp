// SPDX-License-Identifier: GPL-3.0-or-later
#include "graph_chart.h"

#include "console/ui/items/state_mark.h"

#include <QPainter>
#include <QPainterPath>
#include <cmath>

namespace qd::charts {
namespace {

constexpr double kFarthest = 0.2;
constexpr double kNearest = 2;
/// Below this no name can be read.
constexpr double kReadable = 0.8;
constexpr double kMargin = 24;
constexpr double kCorner = 5;

QRectF rectOf(const QVariantMap &box)
{
    const auto number = [&box](const char *name) {
        return box.value(QLatin1String(name)).toDouble();
    };
    return {number("x"), number("y"), number("width"), number("height")};
}

/// Where a picture begins: in the middle when there is room for it, else with its root there, as
/// far as nothing stays empty.
double placeOf(double room, double picture, double root)
{
    if (picture + 2 * kMargin <= room)
        return (room - picture) / 2;
    return qBound(room - picture - kMargin, room / 2 - root, kMargin);
}

/// The place next to `wanted` at which no box is cut on the left, where its name begins, and the
/// root is there whole.
double placeOfWholeBoxes(const QVariantList &boxes, double zoom, double room, double wanted)
{
    const QRectF root = rectOf(boxes.first().toMap());
    double best = kMargin - root.left() * zoom;
    for (const QVariant &box : boxes) {
        const double place = kMargin - rectOf(box.toMap()).left() * zoom;
        const bool hasRoot = place + root.left() * zoom >= 0 && place + root.right() * zoom <= room;
        if (hasRoot && qAbs(place - wanted) < qAbs(best - wanted))
            best = place;
    }
    return best;
}

} // namespace

GraphChart::GraphChart(QQuickItem *parent)
    : ChartBase(parent)
{
    connect(this, &GraphChart::graphChanged, this, [this] { update(); });
    connect(this, &GraphChart::windowChanged, this, [this] { update(); });
}

void GraphChart::setBoxes(const QVariantList &boxes)
{
    m_boxes = boxes;
    Q_EMIT graphChanged();
}

void GraphChart::setLines(const QVariantList &lines)
{
    m_lines = lines;
    Q_EMIT graphChanged();
}

QString GraphChart::nameAt(double x, double y) const
{
    const QPointF at = (QPointF(x, y) - m_origin) / m_zoom;
    for (const QVariant &each : m_boxes) {
        const QVariantMap box = each.toMap();
        if (rectOf(box).contains(at))
            return box.value(QStringLiteral("name")).toString();
    }
    return {};
}

void GraphChart::panBy(double dx, double dy)
{
    m_origin += QPointF(dx, dy);
    keepInSight();
    Q_EMIT windowChanged();
}

/// Some of the picture is always there to be taken hold of.
void GraphChart::keepInSight()
{
    const QSizeF shown = m_extent * m_zoom;
    const double sight = 80;
    m_origin.setX(qBound(sight - shown.width(), m_origin.x(), qMax(sight, width() - sight)));
    m_origin.setY(qBound(sight - shown.height(), m_origin.y(), qMax(sight, height() - sight)));
}

void GraphChart::zoomAt(double x, double y, double factor)
{
    const double wanted = qBound(kFarthest, m_zoom * factor, kNearest);
    const QPointF here(x, y);
    m_origin = here - (here - m_origin) * (wanted / m_zoom);
    m_zoom = wanted;
    keepInSight();
    Q_EMIT windowChanged();
}

void GraphChart::fit()
{
    if (m_extent.isEmpty() || width() <= 0 || height() <= 0)
        return;
    const double whole = qMin(
        (width() - 2 * kMargin) / m_extent.width(), (height() - 2 * kMargin) / m_extent.height());
    m_zoom = qBound(kReadable, whole, 1.0);
    const QSizeF shown = m_extent * m_zoom;
    const QPointF root =
        m_boxes.isEmpty() ? QPointF() : rectOf(m_boxes.first().toMap()).center() * m_zoom;
    m_origin = {
        placeOf(width(), shown.width(), root.x()), placeOf(height(), shown.height(), root.y())};
    if (!m_boxes.isEmpty() && shown.width() + 2 * kMargin > width())
        m_origin.setX(placeOfWholeBoxes(m_boxes, m_zoom, width(), m_origin.x()));
    Q_EMIT windowChanged();
}

void GraphChart::paint(QPainter *painter)
{
    painter->setRenderHint(QPainter::Antialiasing);
    painter->translate(m_origin);
    painter->scale(m_zoom, m_zoom);
    painter->setFont(font());
    for (const bool isLit : {false, true}) { // what is lit lies on top
        for (const QVariant &line : m_lines) {
            const QVariantMap map = line.toMap();
            if (map.value(QStringLiteral("isLit")).toBool() == isLit)
                paintLine(painter, map);
        }
    }
    const QRectF seen(-m_origin / m_zoom, size() / m_zoom);
    for (const QVariant &box : m_boxes) {
        const QVariantMap map = box.toMap();
        if (rectOf(map).intersects(seen))
            paintBox(painter, map);
    }
}

void GraphChart::paintLine(QPainter *painter, const QVariantMap &line) const
{
    const QVariantList numbers = line.value(QStringLiteral("points")).toList();
    if (numbers.size() < 4)
        return;
    const auto point = [&numbers](qsizetype i) {
        return QPointF(numbers.at(i).toDouble(), numbers.at(i + 1).toDouble());
    };
    QPainterPath path(point(0));
    for (qsizetype i = 2; i + 1 < numbers.size(); i += 2) {
        const QPointF from = path.currentPosition();
        const QPointF to = point(i);
        const double middle = (from.x() + to.x()) / 2;
        path.cubicTo({middle, from.y()}, {middle, to.y()}, to);
    }
    const bool isStrong = line.value(QStringLiteral("isStrong")).toBool();
    const bool isLit = line.value(QStringLiteral("isLit")).toBool();
    const QColor color = isLit ? m_litColor : isStrong ? m_strongColor : m_edgeColor;
    QPen pen(color, isLit ? 2.2 : 1.2);
    if (!isStrong)
        pen.setStyle(Qt::DashLine); // it only wishes
    painter->setPen(pen);
    painter->setBrush(Qt::NoBrush);
    painter->drawPath(path);
    const QPointF tip = path.currentPosition();
    const double side = point(numbers.size() - 4).x() > tip.x() ? 1 : -1;
    painter->setPen(QPen(color, isLit ? 2.2 : 1.2));
    painter->drawPolyline(
        QPolygonF{tip + QPointF(side * 6, -3.5), tip, tip + QPointF(side * 6, 3.5)});
}

void GraphChart::paintBox(QPainter *painter, const QVariantMap &box) const
{
    const QRectF rect = rectOf(box);
    const QString name = box.value(QStringLiteral("name")).toString();
    const bool isRoot = box.value(QStringLiteral("isRoot")).toBool();
    const bool isLit = box.value(QStringLiteral("isLit")).toBool();
    const int tone = box.value(QStringLiteral("tone")).toInt();
    const bool isCurrent = name == m_current;
    painter->setPen(
        QPen(isLit || isRoot || isCurrent ? m_litColor : m_gridColor, isRoot || isCurrent ? 2 : 1));
    painter->setBrush(m_boxColor);
    painter->drawRoundedRect(rect, kCorner, kCorner);
    paintMark(*painter, {rect.left() + 14, rect.center().y()}, tone, colorOf(tone));
    QFont words = font();
    words.setBold(isRoot);
    painter->setFont(words);
    painter->setPen(m_textColor);
    const QRectF room(rect.left() + 26, rect.top(), rect.width() - 34, rect.height());
    const QString label = box.value(QStringLiteral("label"), name).toString();
    const QString text =
        QFontMetricsF(words).elidedText(label.simplified(), Qt::ElideMiddle, room.width());
    painter->drawText(room, Qt::AlignVCenter | Qt::AlignLeft | Qt::TextSingleLine, text);
}

} // namespace qd::charts
