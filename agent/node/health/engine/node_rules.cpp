// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/node_rules.h"

#include "shared/protocol/health/wording.h"

#include <QSet>
#include <map>
#include <set>

namespace qd::health {
namespace {

/// By machine ID.
using Names = QHash<QString, QString>;
using CheckedNodes = std::map<QString, api::CheckedNode>;

Problems podNetworkProblems(const CheckedNodes &nodes, const Names &names)
{
    QStringList lacking;
    bool isInUse = false;
    for (const auto &[id, node] : nodes) {
        isInUse |= node.hasPodNetwork;
        if (node.needsPodNetwork && !node.hasPodNetwork)
            lacking.append(id);
    }
    const QString cause = QT_TRANSLATE_NOOP(
        "Health", "Pods on different nodes get the same addresses and cannot reach each other");
    Problems problems;
    if (!isInUse && lacking.size() > 1)
        problems.append(problemOf("overlay.missing", Severity::Warning, {}, cause));
    for (const QString &id : isInUse ? lacking : QStringList()) {
        problems.append(problemOf(
            "overlay.off", Severity::Warning, Subject::ofNode(id, names.value(id)), cause));
    }
    return problems;
}

/// A probe counts only if its target reports a ready overlay; other targets have their own problem.
Problems probeProblems(const CheckedNodes &nodes, const Names &names)
{
    QHash<QString, QString> owners;
    for (const auto &[id, node] : nodes) {
        if (!node.subnet.isEmpty())
            owners.insert(node.subnet, id);
    }
    std::map<QString, std::set<QString>> broken; // each link, from both of its ends
    QHash<QString, QString> errors;
    for (const auto &[id, node] : nodes) {
        for (const QString &subnet : node.unreachable) {
            const QString target = owners.value(subnet, id);
            if (target == id)
                continue;
            broken[id].insert(target);
            broken[target].insert(id);
            errors[id] = errors[target] = node.probeError;
        }
    }
    QStringList suspects = errors.keys();
    std::ranges::sort(suspects, {}, [&broken](const QString &id) {
        return std::pair(-std::ssize(broken.at(id)), id);
    });
    Problems problems;
    for (const QString &id : std::as_const(suspects)) {
        if (broken.at(id).size() < 2)
            continue;
        QStringList peers;
        for (const QString &peer : std::exchange(broken.at(id), {})) {
            broken.at(peer).erase(id);
            peers.append(names.value(peer));
        }
        peers.sort();
        problems.append(problemOf(
            "overlay.unreachable", Severity::Error, Subject::ofNode(id, names.value(id)),
            joinFacts({errors.value(id), "Failed with " + peers.join(u", ")})));
    }
    for (const auto &[id, peers] : broken) {
        if (peers.empty() || *peers.begin() < id)
            continue;
        QStringList pair{names.value(id), names.value(*peers.begin())};
        pair.sort();
        problems.append(problemOf(
            "overlay.link", Severity::Error, {id, pair.join(u" and "), id, names.value(id)},
            errors.value(id)));
    }
    return problems;
}

} // namespace

QStringList neighboursOf(const QString &own, QStringList subnets)
{
    subnets.removeAll(own);
    subnets.sort();
    std::rotate(
        subnets.begin(), std::upper_bound(subnets.begin(), subnets.end(), own), subnets.end());
    return subnets.mid(0, kProbedNeighbours);
}

Problems versionProblems(const api::NodeVersions &versions, const Subject &node)
{
    Problems problems;
    const auto add = [&](RuleId rule, const QString &running) {
        problems.append(problemOf(
            rule, Severity::Warning, node,
            QStringLiteral("Version %1 is running, and %2 is installed")
                .arg(running, versions.installed)));
    };
    if (versions.isUnitEngineOutdated())
        add("node.oldEngine", versions.unitEngine);
    if (versions.isAgentOutdated())
        add("node.oldAgent", versions.agent);
    return problems;
}

Problems limitProblems(const QMultiMap<QString, QString> &workloads, const Subject &node)
{
    constexpr qsizetype kMaxCauses = 3; // the text of a problem is limited
    const QStringList causes = workloads.uniqueKeys();
    if (causes.isEmpty())
        return {};
    QStringList facts;
    for (const QString &cause : causes.mid(0, kMaxCauses)) {
        QStringList names = workloads.values(cause);
        names.sort();
        facts += shortList(names) + ": " + (cause.endsWith(u'.') ? cause.chopped(1) : cause);
    }
    if (causes.size() > kMaxCauses)
        facts += QStringLiteral("%1 more").arg(causes.size() - kMaxCauses);
    return {problemOf("node.limits", Severity::Warning, node, joinFacts(facts))};
}

Problems networkProblems(const network::NodeStatus &status, const Subject &node)
{
    using Part = network::NodeStatus::Part;
    Problems problems;
    const auto check = [&](Part part, RuleId rule, Severity severity) {
        if (const QString cause = status.problem(part); !cause.isEmpty())
            problems.append(problemOf(rule, severity, node, cause));
    };
    check(Part::Mesh, "mesh.node", Severity::Error);
    const Part rules = status.problem(Part::Firewall).isEmpty() ? Part::Policy : Part::Firewall;
    check(rules, "overlay.firewall", Severity::Error);
    check(Part::Services, "service.rules", Severity::Error);
    check(Part::ServiceRange, "service.range", Severity::Warning);
    check(Part::Ports, "service.port", Severity::Warning);
    check(Part::Dns, "dns.down", Severity::Error);
    return problems;
}

Problems nodeProblems(const ClusterFacts &facts, const api::NodeHealth &checked)
{
    Names names;
    for (const Node &node : facts.nodes)
        names.insert(node.id, shownName(node.name, node.id));
    CheckedNodes nodes;
    for (const api::CheckedNode &node : checked.nodes) {
        if (names.contains(node.node))
            nodes.emplace(node.node, node);
    }
    Problems problems = podNetworkProblems(nodes, names) + probeProblems(nodes, names);

    QSet<QString> failingUnits;
    for (const Unit &unit : facts.units)
        failingUnits.insert(unit.name + u'@' + unit.machineId);
    for (const HealthProblem &problem : checked.problems) {
        // A node that does not respond at all has a problem of its own.
        if (problem.rule == u"mesh.link" && !nodes.contains(problem.object.section(u'-', -1)))
            continue;
        if (problem.rule != u"unit.local" ||
            !failingUnits.contains(problem.object + u'@' + problem.node))
            problems.append(problem);
    }

    QSet<QString> silent;
    for (const SilentNode &node : facts.quorum.silentNodes)
        silent.insert(node.nodeId);
    for (const Node &node : facts.nodes) {
        if (node.state == Node::State::Lost || node.role == Node::Role::Proxy ||
            silent.contains(node.id) || nodes.contains(node.id))
            continue;
        problems.append(problemOf(
            "check.node", Severity::Unknown, Subject::ofNode(node.id, names.value(node.id)),
            QT_TRANSLATE_NOOP("Health", "Its agent is stopped or restarting")));
    }
    return problems;
}

} // namespace qd::health
