// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/health_problem.h"

#include <string_view>

namespace qd::health {

using Severity = HealthProblem::Severity;

/// A kind of problem. In its texts, %1 is the name of the object and %2 that of the node.
struct Rule {
    std::string_view id; ///< released IDs never change
    const char *kind;    ///< of the object, as in ConsoleSession::showObject()
    const char *summary;
    const char *remedy;
};

// clang-format off
/// Causes come before their effects; problems of one severity are listed in this order.
inline constexpr Rule kRules[] = {
    {"cluster.quorum", "member", QT_TRANSLATE_NOOP("Health", "The cluster has no quorum"),
     QT_TRANSLATE_NOOP("Health", "Start the voters that are down, or restore their network.")},
    {"cluster.alarm", "member", QT_TRANSLATE_NOOP("Health", "Raft alarm"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; qdctl raft alarms has the details.")},
    {"cluster.voters", "node", QT_TRANSLATE_NOOP("Health", "The cluster has %1 voters"),
     QT_TRANSLATE_NOOP("Health", "Make some of them workers with qdctl node demote.")},
    {"node.lost", "node", QT_TRANSLATE_NOOP("Health", "%1 is unreachable"),
     QT_TRANSLATE_NOOP("Health", "Start it. If it is gone for good, qdctl node remove %1 gives up "
                                 "the node and its volumes.")},
    {"node.silent", "node", QT_TRANSLATE_NOOP("Health", "%1 is not responding"),
     QT_TRANSLATE_NOOP("Health", "Check its power, its network and quarterdeckd.service.")},
    {"node.engine", "node", QT_TRANSLATE_NOOP("Health", "The unit engine of %1 is unreachable"),
     QT_TRANSLATE_NOOP("Health", "Check quarterdeck-unitd.service on %1.")},
    {"node.oldEngine", "node",
     QT_TRANSLATE_NOOP("Health", "%1 runs an outdated unit engine"),
     QT_TRANSLATE_NOOP("Health", "On %1, run systemctl reload quarterdeck-unitd")},
    {"node.oldAgent", "node",
     QT_TRANSLATE_NOOP("Health", "%1 runs an outdated agent"),
     QT_TRANSLATE_NOOP("Health", "On %1, run systemctl restart quarterdeckd")},
    {"node.cordoned", "node", QT_TRANSLATE_NOOP("Health", "%1 is cordoned"),
     QT_TRANSLATE_NOOP("Health", "When it is ready, run qdctl node uncordon %1")},
    {"node.drained", "node", QT_TRANSLATE_NOOP("Health", "%1 is drained"),
     QT_TRANSLATE_NOOP("Health", "When it is ready, run qdctl node uncordon %1")},
    {"disk.space", "node", QT_TRANSLATE_NOOP("Health", "%1 is low on disk space"),
     QT_TRANSLATE_NOOP("Health",
                       "See qdctl volume list and qdctl trash list, or run qdctl image prune.")},
    {"node.memory", "node", QT_TRANSLATE_NOOP("Health", "%1 is low on memory"),
     QT_TRANSLATE_NOOP("Health", "Find the largest workloads with qdctl top --node %1")},
    {"node.pressure", "node", QT_TRANSLATE_NOOP("Health", "%1 accepts no new pods"),
     QT_TRANSLATE_NOOP("Health", "Free memory or disk space on %1, or lower eviction-hard.")},
    {"overlay.missing", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "The cluster has no pod network"),
     QT_TRANSLATE_NOOP("Health", "Run qdctl network enable")},
    {"overlay.off", "overlayNode", QT_TRANSLATE_NOOP("Health", "%1 is not on the pod network"),
     QT_TRANSLATE_NOOP("Health", "Run qdctl network enable")},
    {"overlay.down", "overlayNode", QT_TRANSLATE_NOOP("Health", "The pod network is down on %1"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; qdctl network status shows every node.")},
    {"overlay.unreachable", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "%1 is cut off from the pod network"),
     QT_TRANSLATE_NOOP("Health", "Check the firewall of %1, then run qdctl network test")},
    {"overlay.link", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "The pod network is broken between %1"),
     QT_TRANSLATE_NOOP("Health", "Check the firewalls of both nodes, then run qdctl network test")},
    {"overlay.mtu", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "The pod network of %1 loses large packets"),
     QT_TRANSLATE_NOOP("Health",
                       "Lower the MTU of every node's interface, then restart the pods.")},
    {"overlay.warning", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "The pod network of %1 needs attention"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; qdctl network status shows every node.")},
    {"overlay.firewall", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "The firewall rules of %1 are not in place"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"service.rules", "node",
     QT_TRANSLATE_NOOP("Health", "The Services on %1 are out of date"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"service.range", "node",
     QT_TRANSLATE_NOOP("Health", "The Service range conflicts with the network of %1"),
     QT_TRANSLATE_NOOP("Health", "Change the route or the Service that conflicts.")},
    {"dns.down", "node",
     QT_TRANSLATE_NOOP("Health", "Cluster DNS is down on %1"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"dns.unreachable", "node", QT_TRANSLATE_NOOP("Health", "Pods on %1 cannot resolve names"),
     QT_TRANSLATE_NOOP("Health", "Allow UDP and TCP port 753 from qd0 in the firewall of %1.")},
    {"site.alone", "node",
     QT_TRANSLATE_NOOP("Health", "%1 runs its workloads without a quorum"),
     QT_TRANSLATE_NOOP("Health", "Restore its connection to the voters.")},
    {"site.checkpoint", "node",
     QT_TRANSLATE_NOOP("Health", "%1 could not restart its workloads without a quorum"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"encryption.key", "node",
     QT_TRANSLATE_NOOP("Health", "%1 cannot decrypt every secret"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl encryption status")},
    {"encryption.pending", "encryption",
     QT_TRANSLATE_NOOP("Health", "Some secrets are not encrypted with the current key"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl encryption status")},
    {"overlay.unencrypted", "overlayNode",
     QT_TRANSLATE_NOOP("Health", "Some pod traffic of %1 is not encrypted yet"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; qdctl network status shows every node.")},
    {"address.down", "address",
     QT_TRANSLATE_NOOP("Health", "The floating address %1 is down"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl address list")},
    {"address.pending", "address",
     QT_TRANSLATE_NOOP("Health", "%1 has no floating address"),
     QT_TRANSLATE_NOOP("Health", "Add addresses with qdctl address pool set")},
    {"ingress.down", "ingress",
     QT_TRANSLATE_NOOP("Health", "The ingress is down on %1"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl ingress status")},
    {"ingress.stale", "ingress",
     QT_TRANSLATE_NOOP("Health", "The ingress routes of %1 are out of date"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"ingress.route", "route",
     QT_TRANSLATE_NOOP("Health", "The route %1 is not served as written"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl ingress routes")},
    {"tls.failed", "tlsCertificate",
     QT_TRANSLATE_NOOP("Health", "The certificate for %1 could not be issued"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl certificate list")},
    {"tls.expiring", "tlsCertificate",
     QT_TRANSLATE_NOOP("Health", "The certificate for %1 needs renewal"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl certificate list")},
    {"volume.lost", "volume",
     QT_TRANSLATE_NOOP("Health", "The node of volume %1 is unavailable"),
     QT_TRANSLATE_NOOP("Health", "Start the node or its agent; the pods may still run. If it is "
                                 "off for good, run qdctl volume restore %1, which loses the "
                                 "writes since the last backup.")},
    {"volume.move", "volume",
     QT_TRANSLATE_NOOP("Health", "Volume %1 cannot be moved"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl volume list")},
    {"volume.fenced", "volume",
     QT_TRANSLATE_NOOP("Health", "%2 has a fenced copy of volume %1"),
     QT_TRANSLATE_NOOP("Health", "Save what you need from it, then run qdctl volume prune")},
    {"volume.deleted", "trash",
     QT_TRANSLATE_NOOP("Health", "The claim %1 is deleted, but still in use"),
     QT_TRANSLATE_NOOP("Health", "To keep its volume, run qdctl trash restore %1")},
    {"volume.emptied", "trash",
     QT_TRANSLATE_NOOP("Health", "The claim %1 has been replaced by an empty one"),
     QT_TRANSLATE_NOOP("Health", "Run qdctl trash restore %1 --replace, or qdctl trash empty %1")},
    {"volume.usage", "volume",
     QT_TRANSLATE_NOOP("Health", "Volume %1 has outgrown its claim"),
     QT_TRANSLATE_NOOP("Health", "Delete files in it, or raise the claim's size.")},
    {"trash.restore", "trash",
     QT_TRANSLATE_NOOP("Health", "The restore of %1 from the trash is incomplete"),
     QT_TRANSLATE_NOOP("Health",
                       "Remove the cause; qdctl trash list shows whether it is retried.")},
    {"trash.failed", "trash",
     QT_TRANSLATE_NOOP("Health", "The trash of %1 is not working"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the node keeps trying.")},
    {"backup.failed", "backup",
     QT_TRANSLATE_NOOP("Health", "The last backup or its verification failed"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, then run qdctl backup create")},
    {"backup.inconsistent", "backup",
     QT_TRANSLATE_NOOP("Health", "The last backup of a volume may be inconsistent"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, or give its pod a backup hook.")},
    {"backup.missed", "backup",
     QT_TRANSLATE_NOOP("Health", "A scheduled backup was missed"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, then run qdctl backup create")},
    {"automation.failed", "automation",
     QT_TRANSLATE_NOOP("Health", "The last run of automation %1 failed"),
     QT_TRANSLATE_NOOP("Health", "Read its log with qdctl automation logs %1")},
    {"automation.missed", "automation",
     QT_TRANSLATE_NOOP("Health", "Automation %1 missed a run"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, then run qdctl automation run %1")},
    {"alert.delivery", "alertReceiver",
     QT_TRANSLATE_NOOP("Health", "Alerts cannot be delivered to %1"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, then run qdctl alert receiver test %1")},
    {"logs.export", "node",
     QT_TRANSLATE_NOOP("Health", "%1 cannot export workload logs"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"metrics.failed", "node",
     QT_TRANSLATE_NOOP("Health", "%1 cannot serve or save its metrics"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause; the agent retries by itself.")},
    {"rollout.halted", "task", QT_TRANSLATE_NOOP("Health", "%1 has halted"),
     QT_TRANSLATE_NOOP("Health", "Fix the unit that failed and start it again, or cancel it.")},
    {"rollout.timedOut", "task", QT_TRANSLATE_NOOP("Health", "%1 has timed out"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause and start it again, or cancel it.")},
    {"rollout.blocked", "task", QT_TRANSLATE_NOOP("Health", "%1 is blocked"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, or cancel it.")},
    {"rollout.rolledBack", "task", QT_TRANSLATE_NOOP("Health", "%1 was rolled back"),
     QT_TRANSLATE_NOOP("Health", "Fix the new unit file and roll it out again.")},
    {"rollout.canary", "task", QT_TRANSLATE_NOOP("Health", "%1 awaits promotion"),
     QT_TRANSLATE_NOOP("Health", "Roll it back, or run qdctl unit rollout %1 --promote")},
    {"update.halted", "updateGroup",
     QT_TRANSLATE_NOOP("Health", "The update of group %1 has halted"),
     QT_TRANSLATE_NOOP("Health", "Resume the group, or publish a fixed release.")},
    {"update.failed", "nodeUpdate", QT_TRANSLATE_NOOP("Health", "%1 failed to update"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl update status %1")},
    {"update.rolledBack", "nodeUpdate", QT_TRANSLATE_NOOP("Health", "%1 rolled back an update"),
     QT_TRANSLATE_NOOP("Health", "For the details, run qdctl update status %1")},
    {"unit.crashLoop", "unit", QT_TRANSLATE_NOOP("Health", "%1 is crash-looping"),
     QT_TRANSLATE_NOOP("Health", "Read its log with qdctl logs %1")},
    {"unit.failed", "unit", QT_TRANSLATE_NOOP("Health", "%1 has failed"),
     QT_TRANSLATE_NOOP("Health", "Read its log with qdctl logs %1")},
    {"unit.local", "nodeUnit", QT_TRANSLATE_NOOP("Health", "%1 has failed on %2"),
     QT_TRANSLATE_NOOP("Health", "Restart it, or run qdctl systemctl reset-failed %1 --node %2")},
    {"unit.unscheduled", "placement", QT_TRANSLATE_NOOP("Health", "%1 is not scheduled"),
     QT_TRANSLATE_NOOP("Health", "Add a node that meets its requirements, or relax them.")},
    {"pod.failing", "kube", QT_TRANSLATE_NOOP("Health", "Pod %1 is failing"),
     QT_TRANSLATE_NOOP("Health", "Read its log and its events.")},
    {"pod.unschedulable", "kube", QT_TRANSLATE_NOOP("Health", "Pod %1 cannot be scheduled"),
     QT_TRANSLATE_NOOP("Health", "Add a node that meets its requirements, or relax them.")},
    {"object.failing", "kube", QT_TRANSLATE_NOOP("Health", "%1 is not working"),
     QT_TRANSLATE_NOOP("Health", "Read its status and events.")},
    {"workload.stalled", "kube", QT_TRANSLATE_NOOP("Health", "%1 has stalled"),
     QT_TRANSLATE_NOOP("Health", "Fix its pod template, or roll it back.")},
    {"workload.unavailable", "kube", QT_TRANSLATE_NOOP("Health", "%1 has unavailable pods"),
     QT_TRANSLATE_NOOP("Health", "Read the logs and events of its pods.")},
    {"service.endpoints", "kube", QT_TRANSLATE_NOOP("Health", "Service %1 has no endpoints"),
     QT_TRANSLATE_NOOP("Health", "Check its selector and the readiness of its pods.")},
    {"certificate.expired", "certificate",
     QT_TRANSLATE_NOOP("Health", "The certificate of %1 has expired"),
     QT_TRANSLATE_NOOP("Health", "Check the node's clock, or remove the node and join it again.")},
    {"certificate.expiring", "certificate",
     QT_TRANSLATE_NOOP("Health", "The certificate of %1 expires soon"),
     QT_TRANSLATE_NOOP("Health", "Connect it to the cluster to renew it, or revoke it.")},
    {"check.node", "node", QT_TRANSLATE_NOOP("Health", "%1 has not been checked"),
     QT_TRANSLATE_NOOP("Health", "Check that its agent is running and up to date.")},
    {"check.failed", "", QT_TRANSLATE_NOOP("Health", "Some checks could not run"),
     QT_TRANSLATE_NOOP("Health", "Remove the cause, or connect to another node.")},
};
// clang-format on

/// Null for a rule of a newer agent.
constexpr const Rule *findRule(std::string_view id)
{
    for (const Rule &rule : kRules) {
        if (rule.id == id)
            return &rule;
    }
    return nullptr;
}

/// The ID of a rule, checked at compile time.
struct RuleId {
    consteval RuleId(const char *id)
        : rule(*findRule(id))
    {
    }
    const Rule &rule;
};

} // namespace qd::health
