// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/host.h"
#include "console/client/compose/workload.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/node_role.h"

namespace qd::compose {
namespace {

const QString kNodeNameLabel = QStringLiteral("kubernetes.io/hostname");

/// The node's label for one of Swarm's attributes; empty if it has none.
QString nodeLabelFor(const QString &attribute)
{
    static const Variables labels{
        {"node.hostname", kNodeNameLabel},
        {"node.platform.arch", "kubernetes.io/arch"},
        {"node.platform.os", "kubernetes.io/os"},
        {"node.role", kube::kControlPlaneLabel}};
    const QString own = attribute.startsWith(u"node.labels.") ? attribute.section(u'.', 2) : "";
    return kube::isQualifiedName(own) ? own : labels.value(attribute.toLower());
}

/// An equality goes into the pod's node selector, and everything else into `expressions`.
void addConstraint(Workload &w, const Value &constraint, QJsonArray &expressions)
{
    static const QRegularExpression syntax(R"(^\s*([\w./-]+)\s*([=!])=\s*(\S+)\s*$)");
    const auto match = syntax.match(constraint.text());
    const QString attribute = match.captured(1);
    const QString label = nodeLabelFor(attribute);
    const bool isEqual = match.captured(2) == u"=";
    const bool isRole = attribute.toLower() == u"node.role";
    QString value = match.captured(3);
    if (!attribute.startsWith(u"node.labels."))
        value = architectureName(value.toLower());
    const bool isValid = !label.isEmpty() && kube::isLabelValue(value) &&
                         (!isRole || value == u"manager" || value == u"worker");
    if (!w.context.expect(
            constraint, isValid,
            "node.hostname, node.role, node.platform.os, node.platform.arch or node.labels.NAME, "
            "then == or !=, and a value"))
        return;

    if (isRole) {
        const bool wantsVoter = isEqual == (value == u"manager");
        expressions +=
            QJsonObject{{"key", label}, {"operator", wantsVoter ? "Exists" : "DoesNotExist"}};
    } else if (!isEqual) {
        expressions +=
            QJsonObject{{"key", label}, {"operator", "NotIn"}, {"values", QJsonArray{value}}};
    } else if (const QString other = kube::stringMapAt(w.pod, "nodeSelector").value(label, value);
               other != value) {
        w.context.reject(constraint, "Another setting requires " + other + " for " + attribute);
    } else {
        kube::setEntry(w.pod, "nodeSelector", label, value);
    }
}

/// The service's old pod would stop, and the new one would never start.
void rejectImpossibleNodes(Workload &w, const Value &constraints, const QJsonArray &expressions)
{
    const auto &host = w.context.options.host;
    const auto selector = kube::Selector::fromLabelSelector(
        {{"matchLabels", kube::objectAt(w.pod, "nodeSelector")},
         {"matchExpressions", expressions}});
    if (!host || host->nodes.isEmpty() || !selector) // the API rejects an invalid selector
        return;
    QStringList matching;
    for (const HostNode &node : host->nodes) {
        if (selector->matches(node.labels))
            matching += node.labels.value(kNodeNameLabel);
    }
    if (matching.isEmpty())
        return w.context.reject(
            constraints, "No node meets the constraints of " + w.key +
                             ". Add a label with: kubectl label node NODE NAME=VALUE");

    QStringList claims{w.name + ".volumes-0"};
    for (const auto &volume : w.volumes)
        claims += kube::stringAt(volume.second, "persistentVolumeClaim.claimName");
    for (const QString &name : std::as_const(claims)) {
        const StoredClaim *claim = host->find(w.context.project.ns + u'/' + name);
        if (claim && !claim->node.isEmpty() && !matching.contains(claim->node))
            w.context.reject(
                constraints,
                QStringLiteral("%1 has data on %2, which does not meet these constraints. Run: "
                               "qdctl volume move %3 --to %4")
                    .arg(w.key, claim->node, claim->id(), matching.first()));
    }
}

void convertSpreading(Workload &w, const Value &placement)
{
    const QJsonObject replicas{{"matchLabels", w.labels()}};
    for (const Value &preference : placement["preferences"].list()) {
        const QString label = nodeLabelFor(preference["spread"].text());
        w.context.expect(preference, !label.isEmpty(), "spread: node.labels.NAME");
        append(
            w.pod, "topologySpreadConstraints",
            QJsonObject{
                {"topologyKey", label},
                {"maxSkew", 1},
                {"whenUnsatisfiable", "ScheduleAnyway"},
                {"labelSelector", replicas}});
    }

    const Value &maximum = placement["max_replicas_per_node"];
    if (w.context.expect(maximum, maximum.accept("0|1"), "1, or 0 for no limit") &&
        maximum.text() == u"1")
        append(
            w.pod, "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution",
            QJsonObject{{"topologyKey", kNodeNameLabel}, {"labelSelector", replicas}});
}

} // namespace

void convertPlacement(Workload &w)
{
    const Value &placement = w.service["deploy"]["placement"];
    const Value &constraints = placement["constraints"];
    QJsonArray expressions;
    for (const Value &constraint : constraints.list())
        addConstraint(w, constraint, expressions);
    if (!expressions.isEmpty())
        append(
            w.pod,
            "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
            "nodeSelectorTerms",
            QJsonObject{{"matchExpressions", expressions}});
    if (!constraints.list().empty())
        rejectImpossibleNodes(w, constraints, expressions);
    convertSpreading(w, placement);
}

} // namespace qd::compose
