// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/operations/core/controller.h"
#include "agent/store/replica/store_image.h"

namespace qd {
struct NodeUsage;
}
namespace qd::access {
class Service;
}
namespace qd::fleet {
class Service;
}
namespace qd::images {
class ImageService;
}
namespace qd::kube {
class LocalPods;
class NodeView;
class PodAccess;
namespace kubelet {
class NodePods;
}
} // namespace qd::kube
namespace qd::node {
struct Config;
}
namespace qd::trash {
class NodeTrash;
}

namespace qd::operations {

/// What the layer above this group measures.
struct NodeFigures {
    std::function<QByteArray()> storeMetrics; ///< a voter's /metrics
    std::function<NodeUsage()> usage;         ///< with all workloads
    std::function<QString()> historyError;    ///< why the usage history cannot be saved
};

/// What the features of this group use. Copy it; the objects outlive the features.
struct Context {
    control::FeatureContext agent;
    kube::Context kubernetes;
    const node::Config &config;
    fleet::Service &fleet;
    images::ImageService *images; ///< null in the simulator
    kube::LocalPods *pods;        ///< null if this node cannot run containers
    kube::PodAccess *streams;     ///< likewise
    access::Service *access;      ///< null on a worker
    const Features &features;
    std::function<store::StoreImage()> saveStore; ///< secrets stay encrypted; empty on a worker
    kube::NodeView &view;
    kube::kubelet::NodePods &kubelet;
    trash::NodeTrash &trash;
    Runtime &runtime;
    NodeFigures figures = {};
};

} // namespace qd::operations
