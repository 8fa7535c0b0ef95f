// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/stats/engine/exposition.h"
#include "shared/net/http/message.h"
#include "shared/protocol/api/methods/kubelet.h"

namespace qd::kube::kubelet {
class NodePods;
}
namespace qd::nativeruntime {
class NativeRuntime;
}

namespace qd::kube::stats {

struct NodeStats;

/// Adds the figures that every Kubernetes component reports about its process.
void addProcessMetrics(Exposition &page);

/// The read-only part of the kubelet's API. It measures only when a page is requested.
class NodePages : public QObject {
public:
    /// Also serves this node's pages to the voters.
    NodePages(
        Context context, const control::FeatureContext &agent,
        const nativeruntime::NativeRuntime &runtime, const kubelet::NodePods &pods);

    /// A page of any node. The caller has authorized the user.
    Task<http::Response> get(QString nodeName, QString path);

private:
    Task<api::KubeletPage> local(api::KubeletPageRequest request);
    Task<api::KubeletPage> remote(QString nodeName, api::KubeletPageRequest request);
    NodeStats runningPods() const;
    Task<NodeStats> measure();
    Task<NodeStats> measureWithRates();
    QByteArray ownMetrics() const;
    QByteArray probeMetrics() const;

    Context m_context;
    control::NodeLinks &m_links;
    const nativeruntime::NativeRuntime &m_runtime;
    const kubelet::NodePods &m_pods;
    QString m_stateDirectory;
    QString m_unavailable;
};

} // namespace qd::kube::stats
