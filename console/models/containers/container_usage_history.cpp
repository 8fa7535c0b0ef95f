// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/container_usage_history.h"

#include "console/client/session/calls.h"
#include "console/models/common/chart_series.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/api/methods/containers.h"

namespace qd::models {
namespace {

/// A sample stands for the seconds since the previous one, unless there are more than this.
constexpr int kMaxBridgedSeconds = 3;

/// Unknown if the counter was reset.
double counterRate(qint64 before, qint64 now, double seconds)
{
    return now < before ? -1 : (double(now) - double(before)) / seconds;
}

} // namespace

ContainerUsageHistory::ContainerUsageHistory(QObject *parent)
    : ContainerDetail({"id", "started"}, parent)
{
}

void ContainerUsageHistory::clear()
{
    m_subscription.reset();
    m_last.reset();
    m_points.clear();
    Q_EMIT sampled();
}

void ContainerUsageHistory::load(session::Client &client)
{
    using session::Subscription;
    m_subscription = session::subscribe(client, api::kContainerUsage, {field("node"), field("id")});
    connect(m_subscription.get(), &Subscription::reset, this, &ContainerUsageHistory::addRows);
    connect(m_subscription.get(), &Subscription::changed, this, &ContainerUsageHistory::addRows);
    connect(m_subscription.get(), &Subscription::failed, this, [this](const Error &error) {
        setStatus(false, error.text());
    });
}

void ContainerUsageHistory::addRows(const QList<QCborMap> &rows)
{
    for (const QCborMap &row : rows) {
        if (const auto usage = codec::fromCbor<ContainerUsage>(row);
            usage && usage->id == field("id"))
            add(*usage);
    }
    Q_EMIT sampled();
    setStatus(m_points.isEmpty());
}

void ContainerUsageHistory::add(const ContainerUsage &usage)
{
    const double seconds = m_last ? double(m_last->time.msecsTo(usage.time)) / 1000 : 1;
    if (seconds == 0)
        return;
    Point point{
        double(usage.cpuMillicores) / 10, double(usage.memoryBytes),
        usage.memoryLimitBytes > 0 ? double(usage.memoryLimitBytes) : -1};
    if (m_last && seconds > 0) {
        point.receiveRate = counterRate(m_last->receivedBytes, usage.receivedBytes, seconds);
        point.sendRate = counterRate(m_last->sentBytes, usage.sentBytes, seconds);
    }
    const int steps = qRound(std::clamp(seconds, 1.0, double(kSamples)));
    m_points.insert(m_points.size(), steps - 1, steps <= kMaxBridgedSeconds ? point : Point());
    m_points.append(point);
    if (m_points.size() > kSamples)
        m_points.remove(0, m_points.size() - kSamples);
    m_last = usage;
}

QVariantMap ContainerUsageHistory::series(const QString &name, double Point::*field) const
{
    QList<double> values;
    values.reserve(m_points.size());
    for (const Point &point : m_points)
        values.append(point.*field);
    return chartLine(name, values);
}

QVariantMap ContainerUsageHistory::cpu() const
{
    return chartData({series({}, &Point::cpuPercent)}, "%");
}

QVariantMap ContainerUsageHistory::memory() const
{
    QVariantList lines{series(tr("used"), &Point::memoryBytes)};
    if (m_last && m_last->memoryLimitBytes > 0)
        lines.append(series(tr("limit"), &Point::limitBytes));
    return inBytes(lines, false);
}

QString ContainerUsageHistory::memoryText() const
{
    if (!m_last)
        return {};
    const QString used = formatSize(m_last->memoryBytes);
    return m_last->memoryLimitBytes > 0
               ? tr("%1 of %2").arg(used, formatSize(m_last->memoryLimitBytes))
               : tr("%1, no limit").arg(used);
}

QVariantMap ContainerUsageHistory::network() const
{
    return inBytes(
        {series(tr("in"), &Point::receiveRate), series(tr("out"), &Point::sendRate)}, true);
}

} // namespace qd::models
