// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/health_problem.h"

#include <QMap>
#include <memory>
#include <vector>

namespace qd::operations {

/// One value of a Prometheus metric. A name that ends in "_total" is a counter, any other a gauge.
struct Sample {
    const char *name;
    const char *help;
    double value = 0;
    QMap<QString, QString> labels = {};
};

/// A feature that starts after the Kubernetes components, and reports to health and metrics. Its
/// reports come from memory. Only the leader reports the problems of the whole cluster.
class Feature : public QObject {
public:
    virtual QList<HealthProblem> problems() const { return {}; }
    /// Risks that are no fault. Every voter reports all of them, because only one is asked.
    virtual QList<HealthProblem> advice() const { return {}; }
    virtual QList<Sample> samples() const { return {}; }
};

using FeaturePtr = std::unique_ptr<Feature>;

/// Owns the features of one node, and stops them in the reverse order of their start.
class Features {
public:
    Features() = default;
    ~Features();
    Q_DISABLE_COPY_MOVE(Features)

    /// Ignores null.
    void add(FeaturePtr feature);
    /// Null if this node does not run it.
    template <class T>
    T *find() const
    {
        for (const FeaturePtr &feature : m_all) {
            if (auto *const found = dynamic_cast<T *>(feature.get()))
                return found;
        }
        return nullptr;
    }
    QList<HealthProblem> problems() const;
    QList<HealthProblem> advice() const;
    QList<Sample> samples() const;

private:
    std::vector<FeaturePtr> m_all;
};

} // namespace qd::operations
