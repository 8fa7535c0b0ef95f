// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/containers/container_detail.h"
#include "shared/protocol/model/container.h"

namespace qd::models {

/// A container's resource usage, with one value per second. Each chart is {series, unit}, as in
/// UnitActivity.
class ContainerUsageHistory : public qd::models::ContainerDetail {
    Q_OBJECT
    QML_ELEMENT
    /// In percent of one core.
    Q_PROPERTY(QVariantMap cpu READ cpu NOTIFY sampled)
    /// Has a second series if the container has a limit.
    Q_PROPERTY(QVariantMap memory READ memory NOTIFY sampled)
    Q_PROPERTY(QString memoryText READ memoryText NOTIFY sampled)
    Q_PROPERTY(QVariantMap network READ network NOTIFY sampled)
    Q_PROPERTY(int samples READ samples CONSTANT)
public:
    static constexpr int kSamples = 120;

    explicit ContainerUsageHistory(QObject *parent = nullptr);

    QVariantMap cpu() const;
    QVariantMap memory() const;
    QString memoryText() const;
    QVariantMap network() const;
    int samples() const { return kSamples; }
    void add(const ContainerUsage &usage);

Q_SIGNALS:
    void sampled();

private:
    /// A negative value is unknown.
    struct Point {
        double cpuPercent = -1;
        double memoryBytes = -1;
        double limitBytes = -1;
        double receiveRate = -1;
        double sendRate = -1;
    };

    void clear() override;
    void load(session::Client &client) override;
    void addRows(const QList<QCborMap> &rows);
    QVariantMap series(const QString &name, double Point::*field) const;

    std::unique_ptr<session::Subscription> m_subscription;
    std::optional<ContainerUsage> m_last;
    QList<Point> m_points; ///< oldest first
};

} // namespace qd::models
