// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/health_problem.h"
#include "shared/protocol/model/incident.h"
#include "shared/protocol/model/object_state.h"
#include "shared/protocol/model/planned_work.h"
#include "shared/protocol/model/reboot_queue.h"

namespace qd::api {

struct HealthReport {
    QString status;                ///< "healthy", "unknown", "warning" or "degraded"
    QList<HealthProblem> problems; ///< errors first, and causes before their effects
    QDateTime time;
    /// Risks that are no fault. They affect neither `status` nor alerts.
    QList<HealthProblem> advice = {};
    QList<Incident> incidents = {}; ///< the problems by cause; the 50 most urgent
    QD_FIELDS(status, problems, time, advice, incidents)
};

/// A node whose own checks have run.
struct CheckedNode {
    QString node;                 ///< machine ID
    bool needsPodNetwork = false; ///< it can run pods, and its overlay is not turned off
    bool hasPodNetwork = false;   ///< its overlay has been started
    QString subnet;               ///< empty unless its overlay is ready
    QStringList unreachable;      ///< the subnets that did not respond to its probes
    QString probeError;
    QDateTime started = {}; ///< of its agent; invalid after the first minute
    QString version = {};   ///< of its agent
    QDateTime runningSince = {};
    RebootProgress reboot = {};
    QString rolledBackVersion = {}; ///< if the cluster's own server has offered it
    QD_FIELDS(
        node, needsPodNetwork, hasPodNetwork, subnet, unreachable, probeError, started, version,
        runningSince, reboot, rolledBackVersion)
};

/// What the checks of one or more nodes have found.
struct NodeHealth {
    QList<CheckedNode> nodes;
    QList<HealthProblem> problems;
    bool pending = false; ///< more nodes will follow once their checks have run
    QD_FIELDS(nodes, problems, pending)
};

struct Heartbeat {
    std::optional<NodeHealth> health; ///< present if requested, once every check has run
    QD_FIELDS(health)
};

struct HeartbeatReply {
    bool wantsHealth = false;
    QD_FIELDS(wantsHealth)
};

struct StateQuery {
    QString kind;        ///< empty: all
    QString application; ///< "NAMESPACE/NAME": only it and its services
    QString object = {}; ///< with `kind`: only this one
    QD_FIELDS(kind, application, object)
};

struct LostSite {
    QString site;        ///< a host, or a published port such as ":8080"
    QString application; ///< "NAMESPACE/NAME"; empty for the route of a unit
    QString cause;
    bool isEntrance = false;   ///< the cause is the node's ingress, which a drain leaves running
    QStringList stranded = {}; ///< its services that a drain stops, and no other node can run
    QD_FIELDS(site, application, cause, isEntrance, stranded)
};

inline constexpr Method<NodeId, Items<LostSite>> kNodeSites{
    "node.sites", Access::Viewer, "List the sites that are interrupted if the node goes away."};
inline constexpr Method<StateQuery, Items<ObjectState>> kClusterStates{
    "cluster.states", Access::Viewer, "Get the state of applications, services, units and nodes."};
inline constexpr Collection<ObjectState> kStates{
    "states", "id", "The state of each application, service, unit and node, with its cause."};
inline constexpr Collection<ObjectState> kNodeStates{
    "nodeStates", "object", "The states of the nodes alone."};
inline constexpr Method<NoParameters, Items<PlannedWork>> kClusterWork{
    "cluster.work", Access::Viewer, "List the running operations, with what they take down."};
inline constexpr Method<NoParameters, Items<PlannedWork>> kNodeWork{
    "node.work", Access::Agent, "List the running operations, before another begins.",
    Effect::Read};
inline constexpr Method<NoParameters, HealthReport> kClusterHealth{
    "cluster.health", Access::Viewer, "Get the cluster's problems, with causes and remedies."};
inline constexpr Method<NoParameters, NodeHealth> kHealthLocal{
    "health.local", Access::Node, "Get the checks of this voter and of its workers.", Effect::Read};
inline constexpr Method<Heartbeat, HeartbeatReply> kWorkerHeartbeat{
    "worker.heartbeat", Access::Worker, "Show that a worker is alive, and deliver its checks.",
    Effect::Read};
inline constexpr Collection<HealthProblem> kHealth{
    "health", "id", "The cluster's problems. It is empty only if every check ran and passed."};
inline constexpr Collection<Incident> kIncidents{
    "incidents", "id", "The cluster's problems by cause, with the choices that each leaves."};

} // namespace qd::api
