// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/stalls.h"

#include <QVersionNumber>

namespace qd::health {
namespace {

/// Without the suffix of a build.
QVersionNumber releaseOf(const api::CheckedNode &node)
{
    return QVersionNumber::fromString(node.version);
}

/// Of those with the newest release, the one that has run longest.
api::CheckedNode newestOf(const QList<api::CheckedNode> &nodes)
{
    api::CheckedNode newest;
    for (const api::CheckedNode &node : nodes) {
        if (releaseOf(node) > releaseOf(newest) ||
            (releaseOf(node) == releaseOf(newest) && node.runningSince < newest.runningSince))
            newest = node;
    }
    return newest;
}

} // namespace

Stalls stallsOf(const ClusterFacts &facts, const api::NodeHealth &checked)
{
    QHash<QString, QString> names;
    for (const Node &node : facts.nodes)
        names.insert(node.id, shownName(node.name, node.id));

    Stalls stalls;
    const api::CheckedNode newest = newestOf(checked.nodes);
    for (const api::CheckedNode &node : checked.nodes) {
        if (!names.contains(node.node))
            continue;
        const Subject subject = Subject::ofNode(node.node, names[node.node]);
        const auto add = [&](RuleId rule, const QString &cause, const QDateTime &deadline) {
            HealthProblem problem = problemOf(rule, Severity::Warning, subject, cause);
            const bool isLate = deadline.isValid() && facts.now >= deadline;
            problem.since = isLate ? deadline : QDateTime();
            (isLate ? stalls.problems : stalls.advice) += problem;
        };

        const RebootProgress &reboot = node.reboot;
        if (reboot.deadline.isValid() && facts.now >= reboot.deadline)
            add("reboot.blocked", reboot.obstacle, reboot.deadline);
        else if (!reboot.due.isEmpty())
            add("reboot.due", reboot.due, {});

        if (releaseOf(node) < releaseOf(newest))
            add("node.version",
                QStringLiteral("It runs %1, and %2 runs %3")
                    .arg(node.version, names.value(newest.node), newest.version),
                newest.runningSince.addSecs(kMixedVersionSeconds));
    }
    return stalls;
}

bool isOfWithdrawnRelease(
    const HealthProblem &problem, const ClusterFacts &facts, const api::NodeHealth &checked)
{
    if (problem.rule != u"update.rolledBack")
        return false;
    const auto node = std::ranges::find(checked.nodes, problem.node, &api::CheckedNode::node);
    return node != checked.nodes.end() && !node->rolledBackVersion.isEmpty() &&
           !facts.updateGroups.isEmpty() &&
           std::ranges::count(
               facts.updateGroups, node->rolledBackVersion, &UpdateGroup::targetVersion) == 0;
}

} // namespace qd::health
