// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/requirements.h"
#include "agent/kube/core/state.h"
#include "agent/kube/nodes/engine/device_supply.h"

/// The content of a member's Node. Each function leaves a Node that is up to date unchanged.
namespace qd::kube::nodes {

inline constexpr int kMaxPodsPerNode = 110;

/// What an agent reports about its own node.
struct SelfReport {
    QString name;
    QString address;
    quint16 apiPort = 0; ///< 0: it does not serve the API
    fleet::Resources capacity;
    qint64 storageBytes = 0;
    QJsonObject nodeInfo;
    QString unavailable; ///< why it cannot run containers
    /// Fleet's metadata. Empty while the node has no presence: then the leader owns Ready.
    std::optional<StringMap> metadata;
    DeviceCounts devices;
};
void applySelfReport(QJsonObject &node, const SelfReport &report, qint64 nowMs);

enum class Pressure { Memory, Disk };
inline constexpr Pressure kPressures[] = {Pressure::Memory, Pressure::Disk};

/// Sets the condition MemoryPressure or DiskPressure.
void setPressure(QJsonObject &node, Pressure pressure, bool isOn, qint64 nowMs);

/// The leader's part: sets Ready to Unknown if `isLost`, and derives the standard taints.
void applyLifecycle(QJsonObject &node, bool isLost, qint64 nowMs);
/// The Ready condition is missing or Unknown.
bool isUnreachable(const QJsonObject &node);

/// The last cordon state that spec.unschedulable and fleet had in common. Whichever side differs
/// from it has changed since.
bool agreedCordon(const QJsonObject &node);
void setAgreedCordon(QJsonObject &node, bool cordoned);
void setUnschedulable(QJsonObject &node, bool unschedulable);

/// The subsets of the Endpoints default/kubernetes: the reachable members that serve the API.
QJsonArray apiSubsets(const State &state);

} // namespace qd::kube::nodes
