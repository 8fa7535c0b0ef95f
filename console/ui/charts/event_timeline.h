// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "chart_base.h"

#include <QPointer>
#include <QVariantMap>

namespace qd::models {
class EventsModel;
struct EventLane;
struct MarkCluster;
} // namespace qd::models

namespace qd::charts {

/// Paints the lanes of an EventsModel over a time range. `colors` are those of the tones. Times are
/// milliseconds since 1970. Only the visible lanes are painted.
class EventTimeline : public qd::charts::ChartBase {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QObject *model READ model WRITE setModel NOTIFY lanesChanged)
    Q_PROPERTY(int laneCount READ laneCount NOTIFY lanesChanged)
    Q_PROPERTY(double earliest READ earliest NOTIFY lanesChanged)
    Q_PROPERTY(double latest READ latest NOTIFY lanesChanged)
    Q_PROPERTY(double from MEMBER m_from NOTIFY styleChanged)
    Q_PROPERTY(double to MEMBER m_to NOTIFY styleChanged)
    Q_PROPERTY(double now MEMBER m_now NOTIFY styleChanged)
    Q_PROPERTY(double scrollY MEMBER m_scrollY NOTIFY styleChanged)
    Q_PROPERTY(int labelWidth MEMBER m_labelWidth NOTIFY styleChanged)
    Q_PROPERTY(int laneHeight MEMBER m_laneHeight NOTIFY styleChanged)
    Q_PROPERTY(int axisHeight MEMBER m_axisHeight NOTIFY styleChanged)
    Q_PROPERTY(QString currentKey MEMBER m_currentKey NOTIFY styleChanged)
    Q_PROPERTY(QString clusterLabel MEMBER m_clusterLabel NOTIFY styleChanged)
    Q_PROPERTY(QString outageLabel MEMBER m_outageLabel NOTIFY styleChanged)
    Q_PROPERTY(QColor groundColor MEMBER m_groundColor NOTIFY styleChanged)
    Q_PROPERTY(QColor currentColor MEMBER m_currentColor NOTIFY styleChanged)

public:
    static constexpr int kMaxListed = 6;

    using ChartBase::ChartBase;

    QObject *model() const { return m_model; }
    void setModel(QObject *model);
    int laneCount() const;
    /// The time of the oldest or newest mark; 0 if there is none.
    double earliest() const;
    double latest() const;

    Q_INVOKABLE double xOf(double time) const;
    Q_INVOKABLE double timeAt(double x) const;
    /// A group of marks {count, from, to, keys (the newest first)}, an outage {node, from, to}, or
    /// an empty map.
    Q_INVOKABLE QVariantMap itemAt(double x, double y) const;
    /// {key, time, lane} of the mark that is `step` (-1 or 1) from the current one: along its lane,
    /// or in the next lane that has marks. Without a current mark, the newest one.
    Q_INVOKABLE QVariantMap neighbor(int step, bool acrossLanes) const;
    void paint(QPainter *painter) override;

Q_SIGNALS:
    void lanesChanged();

private:
    const std::vector<models::EventLane> &lanes() const;
    std::vector<models::MarkCluster> clustersOf(const models::EventLane &lane) const;
    void paintAxis(QPainter &painter) const;
    void paintOutages(QPainter &painter, const models::EventLane &lane, double middle) const;
    void paintCluster(QPainter &painter, const models::MarkCluster &cluster, double middle) const;

    QPointer<QObject> m_model;
    double m_from = 0;
    double m_to = 1;
    double m_now = 0;
    double m_scrollY = 0;
    int m_labelWidth = 120;
    int m_laneHeight = 26;
    int m_axisHeight = 22;
    QString m_currentKey;
    QString m_clusterLabel;
    QString m_outageLabel;
    QColor m_groundColor = Qt::white;
    QColor m_currentColor = Qt::blue;
};

} // namespace qd::charts
