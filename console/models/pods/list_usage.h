// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/pods_model.h"

namespace qd::models {

/// Fills the CPU and memory columns of a PodsModel's table from metrics.k8s.io. They stay empty
/// if the server has no metrics, or the namespaces have more than kMaxPods.
class ListUsage : public QObject {
    Q_OBJECT
    QML_ELEMENT
    /// Null stops the polling.
    Q_PROPERTY(qd::models::PodsModel *model READ model WRITE setModel NOTIFY modelChanged)
public:
    static constexpr qsizetype kMaxPods = 5'000;

    PodsModel *model() const { return m_model; }
    void setModel(PodsModel *model);

Q_SIGNALS:
    void modelChanged();

private:
    Task<> poll();
    QHash<QString, RowUsage> sum(const QList<QJsonObject> &metrics) const;

    QPointer<PodsModel> m_model;
    std::unique_ptr<QObject> m_polling;
};

} // namespace qd::models
