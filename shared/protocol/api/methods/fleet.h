// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/fleet_task.h"

namespace qd::api {

struct Drain {
    QString nodeId;
    Truncated deadline = 0; ///< seconds from now; 0: none
    Truncated atOnce = 1;   ///< units of one template that move in parallel
    bool force = false;     ///< also delete pods without a controller
    QD_FIELDS(nodeId, deadline, atOnce, force)
};

struct Rollout {
    QString name;
    Truncated atOnce = 1;
    Truncated pause = 0; ///< seconds between batches
    bool rollback = true;
    std::optional<QString> text; ///< the new unit file of a global unit
    Truncated canary = 0;        ///< units to update before the rollout waits for unit.promote
    Truncated minHealthy = kDefaultMinHealthySeconds; ///< lower bound of `pause`
    QD_FIELDS(name, atOnce, pause, rollback, text, canary, minHealthy)
};

struct Rebalance {
    QString act; ///< "begin" or "policy"
    std::optional<Truncated> threshold;
    std::optional<Truncated> pause;
    QD_FIELDS(act, threshold, pause)
};

struct TaskPlan {
    QString id;
    std::optional<QString> text; ///< the new unit file of a global unit
    QD_FIELDS(id, text)
};

struct TaskId {
    QString id;
    QD_FIELDS(id)
};

struct FleetRead {
    QString path;
    QD_FIELDS(path)
};

struct FleetWrite {
    QString path;
    QString method;
    QByteArray body;
    QD_FIELDS(path, method, body)
};

struct HttpReply {
    int status = 0;
    QByteArray body;
    QD_FIELDS(status, body)
};

inline constexpr Method<NodeId, FleetTask> kNodeCordon{
    "node.cordon", Access::Operator, "Mark a node unschedulable."};
inline constexpr Method<NodeId, FleetTask> kNodeUncordon{
    "node.uncordon", Access::Operator, "Mark a node schedulable."};
inline constexpr Method<Drain, FleetTask> kNodeDrain{
    "node.drain", Access::Operator, "Cordon a node and move its units."};
inline constexpr Method<Rollout, FleetTask> kUnitRollout{
    "unit.rollout", Access::Operator, "Roll out a template or global unit."};
inline constexpr Method<Rollout, FleetTask> kUnitCanary{
    "unit.canary", Access::Operator, "Start a rollout that waits after its canaries."};
inline constexpr Method<Name, FleetTask> kUnitPromote{
    "unit.promote", Access::Operator, "Continue a rollout beyond its canaries."};
inline constexpr Method<Name, FleetTask> kUnitRollback{
    "unit.rollback", Access::Operator, "Return a rollout's units to their previous version."};
inline constexpr Method<Rebalance, std::optional<FleetTask>> kFleetRebalance{
    "fleet.rebalance", Access::Operator, "Rebalance now, or set the policy."};
inline constexpr Method<TaskPlan, FleetTask> kFleetPlan{
    "fleet.plan", Access::Viewer, "Preview a drain, rollout or rebalance."};
inline constexpr Method<TaskId, FleetTask> kFleetCancel{
    "fleet.cancel", Access::Operator, "Cancel a task."};
inline constexpr Method<FleetRead, HttpReply> kFleetRead{
    "fleet.read", Access::Viewer, "Send a GET to fleet's HTTP API."};
inline constexpr Method<FleetWrite, HttpReply> kFleetWrite{
    "fleet.write", Access::Operator, "Send a change to fleet's HTTP API."};
inline constexpr Collection<FleetTask> kFleetTasks{
    "fleetTasks", "id", "Cordons, drains, rollouts and rebalances."};

} // namespace qd::api
