// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"
#include "shared/net/rpc/methods.h"

namespace qd::control {

class EventSink;
class Membership;
class NodeLinks;

/// The settings that containers, images and the overlay network share.
struct WorkloadSettings {
    QString stateDirectory; ///< the agent's; each feature has a subdirectory
    QString runDirectory;   ///< likewise
    QString nodeIp;         ///< at which containers and the overlay reach this node
    QString unavailable;    ///< why this node cannot run containers; empty: it can
    QString overlay;        ///< "auto", "on" or "off"
};

/// What a feature may use of the agent. The objects outlive the feature; this struct does not.
struct FeatureContext {
    rpc::Methods &methods;
    store::StoreClient &store;
    NodeLinks &links; ///< calls to other nodes
    const Clock &clock;
    QString machineId;
    QString journalDirectory; ///< empty: journald's
    QString engineSocket;     ///< the unit engine's; empty: the system bus
    EventSink &events;        ///< agent/cluster/control/event_sink.h
    QString nodeName;
    const Membership &membership; ///< agent/cluster/control/interfaces.h
    WorkloadSettings workloads;
    bool isWorker = false; ///< the store shows only what concerns this node
};

/// Owns a feature's state until the agent stops. Null if the feature has none.
using Feature = std::unique_ptr<QObject>;

} // namespace qd::control
