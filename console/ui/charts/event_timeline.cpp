// SPDX-License-Identifier: GPL-3.0-or-later
#include "event_timeline.h"

#include "console/models/events/events_model.h"
#include "console/ui/items/plain_text.h"
#include "console/ui/items/state_mark.h"

#include <QPainter>
#include <cmath>

namespace qd::charts {
namespace {

using models::EventLane;
using models::EventMark;
using models::MarkCluster;

constexpr double kClusterPixels = 36;
constexpr double kTimelineInset = 24; ///< keeps the marks at both ends whole
constexpr double kMinTickPixels = 90;
constexpr qint64 kTimelineDayS = 86'400;

qint64 timelineTickSeconds(double minimum)
{
    for (const int step :
         {1, 2, 5, 10, 30, 60, 120, 300, 600, 900, 1'800, 3'600, 7'200, 10'800, 21'600, 43'200}) {
        if (step >= minimum)
            return step;
    }
    return kTimelineDayS * qint64(std::ceil(minimum / kTimelineDayS));
}

QVariantMap markAsMap(const EventMark &mark, int lane)
{
    return {{"key", mark.id}, {"time", mark.timeMs}, {"lane", lane}};
}

} // namespace

void EventTimeline::setModel(QObject *model)
{
    if (m_model)
        m_model->disconnect(this);
    auto *const events = qobject_cast<models::EventsModel *>(model);
    m_model = events;
    const auto refresh = [this] {
        update();
        Q_EMIT lanesChanged();
    };
    if (events != nullptr)
        connect(events, &models::EventsModel::lanesChanged, this, refresh);
    refresh();
}

const std::vector<EventLane> &EventTimeline::lanes() const
{
    static const std::vector<EventLane> none;
    const auto *const events = qobject_cast<models::EventsModel *>(m_model);
    return events == nullptr ? none : events->lanes();
}

int EventTimeline::laneCount() const
{
    return int(lanes().size());
}

double EventTimeline::earliest() const
{
    qint64 time = 0;
    for (const EventLane &lane : lanes()) {
        if (!lane.marks.empty() && (time == 0 || lane.marks.front().timeMs < time))
            time = lane.marks.front().timeMs;
    }
    return double(time);
}

double EventTimeline::latest() const
{
    qint64 time = 0;
    for (const EventLane &lane : lanes())
        time = std::max(time, lane.marks.empty() ? 0 : lane.marks.back().timeMs);
    return double(time);
}

double EventTimeline::xOf(double time) const
{
    const double plot = std::max(1.0, width() - m_labelWidth - 2 * kTimelineInset);
    return m_labelWidth + kTimelineInset + (time - m_from) / std::max(1.0, m_to - m_from) * plot;
}

double EventTimeline::timeAt(double x) const
{
    const double plot = std::max(1.0, width() - m_labelWidth - 2 * kTimelineInset);
    return m_from + (x - m_labelWidth - kTimelineInset) / plot * (m_to - m_from);
}

std::vector<MarkCluster> EventTimeline::clustersOf(const EventLane &lane) const
{
    return models::clusterMarks(
        lane, qint64(m_from), qint64(m_to), qint64(timeAt(kClusterPixels) - timeAt(0)));
}

QVariantMap EventTimeline::itemAt(double x, double y) const
{
    const int index = int((y + m_scrollY) / m_laneHeight);
    if (x < m_labelWidth || y < 0 || y > height() - m_axisHeight || index >= laneCount())
        return {};
    const EventLane &lane = lanes()[size_t(index)];
    const std::vector<MarkCluster> clusters = clustersOf(lane);
    const auto distance = [&](const MarkCluster &of) {
        return std::abs(xOf(double(of.timeMs())) - x);
    };
    const auto nearest = std::ranges::min_element(clusters, {}, distance);
    if (nearest != clusters.end() && distance(*nearest) <= kClusterPixels / 2) {
        const auto marks = nearest->marks;
        QStringList keys;
        for (auto it = marks.rbegin(); it != marks.rend() && keys.size() < kMaxListed; ++it)
            keys.append(it->id);
        return {
            {"count", int(marks.size())},
            {"from", marks.front().timeMs},
            {"to", marks.back().timeMs},
            {"keys", keys}};
    }
    const auto time = qint64(timeAt(x));
    for (const models::Outage &outage : lane.outages) {
        if (time >= outage.fromMs && (outage.toMs == 0 || time <= outage.toMs))
            return {{"node", lane.node}, {"from", outage.fromMs}, {"to", outage.toMs}};
    }
    return {};
}

QVariantMap EventTimeline::neighbor(int step, bool acrossLanes) const
{
    QVariantMap newest;
    for (int lane = 0; lane < laneCount(); ++lane) {
        const std::vector<EventMark> &marks = lanes()[size_t(lane)].marks;
        const auto current = std::ranges::find(marks, m_currentKey, &EventMark::id);
        if (current == marks.end()) {
            if (!marks.empty() && marks.back().timeMs > newest.value("time").toLongLong())
                newest = markAsMap(marks.back(), lane);
            continue;
        }
        if (!acrossLanes) {
            const qsizetype last = std::ssize(marks) - 1;
            const auto next = std::clamp<qsizetype>(current - marks.begin() + step, 0, last);
            return markAsMap(marks[size_t(next)], lane);
        }
        const auto distance = [&](const EventMark &of) {
            return std::abs(of.timeMs - current->timeMs);
        };
        for (int other = lane + step; other >= 0 && other < laneCount(); other += step) {
            if (const auto &others = lanes()[size_t(other)].marks; !others.empty())
                return markAsMap(*std::ranges::min_element(others, {}, distance), other);
        }
        return markAsMap(*current, lane);
    }
    return newest;
}

void EventTimeline::paint(QPainter *painter)
{
    if (m_from <= 0 || m_to <= m_from || m_laneHeight <= 0)
        return;
    painter->setRenderHint(QPainter::Antialiasing);
    painter->setFont(font());
    paintAxis(*painter);
    const double bottom = height() - m_axisHeight;
    painter->setClipRect(QRectF(0, 0, width(), bottom));
    for (int index = std::max(0, int(m_scrollY / m_laneHeight)); index < laneCount(); ++index) {
        const double top = std::round(index * m_laneHeight - m_scrollY);
        if (top >= bottom)
            break;
        const EventLane &lane = lanes()[size_t(index)];
        painter->fillRect(QRectF(0, top + m_laneHeight - 1, width(), 1), m_gridColor);
        painter->setPen(m_textColor);
        const QString label = lane.node.isEmpty() ? m_clusterLabel : PlainText::visible(lane.node);
        painter->drawText(
            QRectF(0, top, m_labelWidth, m_laneHeight), Qt::AlignVCenter | Qt::TextSingleLine,
            painter->fontMetrics().elidedText(label, Qt::ElideMiddle, m_labelWidth - 8));
        const double middle = top + m_laneHeight / 2.0;
        paintOutages(*painter, lane, middle);
        for (const MarkCluster &cluster : clustersOf(lane))
            paintCluster(*painter, cluster, middle);
    }
}

void EventTimeline::paintAxis(QPainter &painter) const
{
    const double bottom = height() - m_axisHeight;
    const qint64 step = timelineTickSeconds((timeAt(kMinTickPixels) - timeAt(0)) / 1000);
    const auto fromS = qint64(m_from / 1000);
    const qint64 offset = QDateTime::fromSecsSinceEpoch(fromS).offsetFromUtc();
    painter.setPen(m_textColor);
    for (qint64 s = ((fromS + offset) / step + 1) * step - offset; double(s) * 1000 <= m_to;
         s += step) {
        const double x = std::round(xOf(double(s) * 1000));
        painter.fillRect(QRectF(x, 0, 1, bottom + 3), m_gridColor);
        const bool isMidnight = (s + offset) % kTimelineDayS == 0;
        const QStringView format = isMidnight ? u"MM-dd" : step < 60 ? u"HH:mm:ss" : u"HH:mm";
        painter.drawText(
            QRectF(x - kMinTickPixels / 2, bottom + 2, kMinTickPixels, m_axisHeight - 2),
            Qt::AlignCenter, QDateTime::fromSecsSinceEpoch(s).toString(format));
    }
}

void EventTimeline::paintOutages(QPainter &painter, const EventLane &lane, double middle) const
{
    const QColor color = colorOf(models::Tone::Bad);
    QColor fill = color;
    fill.setAlphaF(0.22F);
    for (const models::Outage &outage : lane.outages) {
        const double left = std::max<double>(m_labelWidth, xOf(double(outage.fromMs)));
        const double right = std::min(width(), xOf(outage.toMs == 0 ? m_now : double(outage.toMs)));
        if (right <= left)
            continue;
        const QRectF box(
            left, middle - m_laneHeight / 2.0, std::max(2.0, right - left), m_laneHeight - 1);
        painter.fillRect(box, fill);
        painter.setPen(color);
        if (box.width() > painter.fontMetrics().horizontalAdvance(m_outageLabel) + kClusterPixels)
            painter.drawText(box, Qt::AlignCenter, m_outageLabel);
    }
}

void EventTimeline::paintCluster(QPainter &painter, const MarkCluster &cluster, double middle) const
{
    const size_t count = cluster.marks.size();
    const QString text = count > 99 ? QStringLiteral("99+") : QString::number(count);
    const double textWidth = count > 1 ? painter.fontMetrics().horizontalAdvance(text) + 3 : 0;
    const double x = xOf(double(cluster.timeMs()));
    const QRectF box(x - 9 - textWidth / 2, middle - 9, 18 + textWidth, 18);
    const QColor color = colorOf(cluster.tone);
    const bool isCurrent =
        std::ranges::find(cluster.marks, m_currentKey, &EventMark::id) != cluster.marks.end();
    if (count > 1 || isCurrent) {
        painter.setPen(isCurrent ? QPen(m_currentColor, 2) : QPen(color, 1));
        painter.setBrush(m_groundColor);
        painter.drawRoundedRect(box, 9, 9);
    }
    const QPointF centre(box.left() + 9, middle);
    // A dash, the usual neutral mark, would look like a time span here.
    paintMark(
        painter, centre, cluster.tone == models::Tone::Neutral ? models::Tone::Good : cluster.tone,
        color);
    painter.setPen(color);
    if (count > 1)
        painter.drawText(box.adjusted(16, 0, 0, 0), Qt::AlignVCenter, text);
}

} // namespace qd::charts
