// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/cache.h"
#include "agent/kube/core/event_recorder.h"

namespace qd::network {
class FirewallKeeper;
class NodeStatus;
} // namespace qd::network

namespace qd::kube {

class PodFirewall;

/// What every Kubernetes component uses. Copy it; the objects outlive the components.
struct Context {
    Cache &cache;
    Api &api;
    EventRecorder &events;
    const Clock &clock;
    QString nodeName;  ///< of this node's Node object
    QString machineId; ///< equals that object's status.nodeInfo.machineID
    QString nodeIp;
    PodFirewall *firewall = nullptr;                 ///< set before the kubelet starts
    network::NodeStatus *networkStatus = nullptr;    ///< set before any component starts
    network::FirewallKeeper *hostFirewall = nullptr; ///< likewise

    const State &state() const { return cache.state(); }
    qint64 nowMs() const { return clock.wallUs() / 1000; }
};

} // namespace qd::kube
