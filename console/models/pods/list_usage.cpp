// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/list_usage.h"

#include "shared/formats/kube/quantity.h"

#include <QtMath>

namespace qd::models {

void ListUsage::setModel(PodsModel *model)
{
    if (model == m_model)
        return;
    if (m_model)
        m_model->table()->setUsage({});
    m_model = model;
    m_polling = std::make_unique<QObject>();
    poll().spawn(m_polling.get(), ignore); // it cannot fail
    Q_EMIT modelChanged();
}

Task<> ListUsage::poll()
{
    const kube::Resource type{
        .kindName = "PodMetrics",
        .group = "metrics.k8s.io",
        .plural = "pods",
        .traits = kube::Resource::Namespaced,
        .version = "v1beta1"};
    for (int pauseMs = 200; m_model; pauseMs = 10'000) {
        co_await sleepFor(std::chrono::milliseconds(pauseMs));
        Result<kubeclient::Listing> metrics;
        if (m_model && m_model->client() && m_model->podCount() <= kMaxPods) {
            auto listing = m_model->client()->list(type, {m_model->scope()});
            metrics = co_await listing;
        }
        if (m_model)
            m_model->table()->setUsage(sum(metrics.value_or(kubeclient::Listing()).items));
    }
    co_return {};
}

QHash<QString, RowUsage> ListUsage::sum(const QList<QJsonObject> &metrics) const
{
    QHash<QString, std::pair<double, double>> totals;
    for (const QJsonObject &entry : metrics) {
        const QString pod = "Pod/" + kubeclient::keyOf(entry);
        const QString workload = ObjectSummary::keyOf(m_model->workloadOf(m_model->find(pod)));
        for (const QJsonObject &container : kube::objectsAt(entry, "containers")) {
            for (const QString &key : {pod, workload}) {
                totals[key].first += double(kube::milliOf(kube::valueAt(container, "usage.cpu")));
                totals[key].second +=
                    double(kube::unitsOf(kube::valueAt(container, "usage.memory")));
            }
        }
    }
    const auto rounded = [](double value) { return qCeil(std::clamp(value, 0.0, 1e9)); };
    QHash<QString, RowUsage> usage;
    for (const auto &[key, total] : totals.asKeyValueRange())
        usage.insert(key, {rounded(total.first), rounded(total.second / (1 << 20))});
    return usage;
}

} // namespace qd::models
