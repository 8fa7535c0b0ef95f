// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/store/client/mirror.h"
#include "shared/async/task.h"

namespace qd::network {

/// For `init`, which has no store yet. The node's first agent moves the ranges to the store.
Result<void> saveInitialRanges(const QString &stateDirectory, const ClusterRanges &ranges);
/// Stores the Service range that `init` has left, if any. It must precede the first Service.
Task<> storeInitialServiceRange(store::StoreClient &store, QString stateDirectory);

/// Whether the cluster has a pod network that every node must run. The store's key is copied to a
/// file, so that a node also knows it when it boots without a quorum.
class ClusterSettings : public QObject {
public:
    /// A founder that cannot run the overlay does not give its cluster a pod network by default.
    ClusterSettings(
        store::StoreClient &store, const control::WorkloadSettings &node,
        std::function<void()> changed);

    bool isPodNetworkRequired() const { return m_isRequired; }
    /// Keeps an existing configuration. Otherwise configures `range`, or a default if it is empty.
    Task<> enablePodNetwork(QString range);

private:
    Task<> follow();
    Task<> storeInitialRanges();
    void setRequired(bool isRequired);

    store::StoreClient &m_store;
    QString m_stateDirectory;
    bool m_runsContainers;
    std::function<void()> m_changed;
    QByteArray m_initialConfig; ///< empty: `init` has left no pod network
    bool m_isRequired = false;
    store::Mirror m_mirror;
};

} // namespace qd::network
