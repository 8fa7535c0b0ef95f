// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/local_pods.h"
#include "agent/kube/core/probe_counts.h"
#include "agent/kube/core/state.h"
#include "agent/kube/kubelet/engine/saved_pod.h"

#include <QDeadlineTimer>

namespace qd::kube::kubelet {

/// The pods that may start without a quorum.
struct Autonomy {
    SavedPods pods;
    State objects; ///< these pods and their inputs, for use until the cache is current
    bool isAlone = false;
};

/// The kubelet, with what a node needs of it to run without a quorum, and for backups.
class NodePods : public QObject, public LocalPods {
    Q_OBJECT
public:
    virtual void setAutonomy(Autonomy autonomy) = 0;
    virtual SavedPods savedPods() const = 0;
    /// With the kubelet's own status, which the API may lack.
    virtual QList<QJsonObject> currentPods() const = 0;
    virtual ProbeCounts probeCounts(const QString & /*uid*/) const { return {}; }
    /// Runs `work` while the pods with these claims are frozen, and returns how many milliseconds
    /// they were. Their probes, starts and stops wait. Errors besides the work's: code::deadline if
    /// they resumed at the limit; code::conflict if a container is just starting or ending.
    virtual Task<qint64>
    whilePaused(QList<Key> claims, qint64 limitMs, std::function<Task<>(QDeadlineTimer)> work) = 0;

Q_SIGNALS:
    /// The result of savedPods() or currentPods() may have changed.
    void changed();
};

} // namespace qd::kube::kubelet
