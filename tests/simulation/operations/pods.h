// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/kubelet/node_pods.h"
#include "tests/simulation/operations/world.h"

/// A model of the kubelet and its containers. It mounts what the product's resolveClaims() allows.
namespace qd::opsim {

struct Mount {
    QString claim; ///< "NAMESPACE/NAME"
    QString volume;
    kube::kinds::VolumeCopy copy;
    QString source;

    /// It follows the directory when that is fenced. Empty if the directory has been removed.
    QString path() const;
};

struct Container {
    kube::ObjectPtr pod;
    Process *kernel;
    QList<Mount> mounts;
};

/// On all nodes, by the pod's UID.
QMap<QString, Container> &containers();
/// The containers' program. It runs at their start, every two seconds, and at their graceful end.
/// Its writes are durable, and succeed on a full disk.
inline std::function<void(const Container &)> g_containerProgram = [](const Container &) {};

std::unique_ptr<kube::kubelet::NodePods> startKubelet(Agent &agent);

} // namespace qd::opsim
