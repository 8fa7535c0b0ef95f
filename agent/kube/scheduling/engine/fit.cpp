// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/fit.h"

#include <algorithm>

namespace qd::kube::scheduling {

bool Toleration::tolerates(const Taint &taint) const
{
    return (effect.isEmpty() || effect == taint.effect) && (key.isEmpty() || key == taint.key) &&
           (exists || value == taint.value);
}

QString machineIdOf(const QJsonObject &node)
{
    const QJsonValue member = objectAt(node, "metadata.annotations").value(kMemberAnnotation);
    return member == valueAt(node, "metadata.name") ? stringAt(node, "status.nodeInfo.machineID")
                                                    : QString();
}

QList<Toleration> tolerationsOf(const QJsonObject &podSpec)
{
    QList<Toleration> tolerations;
    for (const QJsonObject &entry : objectsAt(podSpec, "tolerations")) {
        Toleration toleration{
            .key = stringAt(entry, "key"),
            .exists = stringAt(entry, "operator") == u"Exists",
            .value = stringAt(entry, "value"),
            .effect = stringAt(entry, "effect")};
        if (valueAt(entry, "tolerationSeconds").isDouble())
            toleration.seconds = integerAt(entry, "tolerationSeconds");
        tolerations.append(toleration);
    }
    return tolerations;
}

NodeTraits NodeTraits::of(const QJsonObject &node)
{
    NodeTraits traits{stringAt(node, "metadata.name"), stringMapAt(node, "metadata.labels"), {}};
    for (const QJsonObject &taint : objectsAt(node, "spec.taints")) {
        traits.taints.append(
            Taint{stringAt(taint, "key"), stringAt(taint, "value"), stringAt(taint, "effect")});
    }
    return traits;
}

NodeTerm NodeTerm::of(const QJsonObject &term)
{
    const auto selectorOf = [&](std::string_view field) {
        return Selector::fromLabelSelector(
            QJsonObject{{QStringLiteral("matchExpressions"), arrayAt(term, field)}});
    };
    const Result<Selector> labels = selectorOf("matchExpressions");
    const Result<Selector> fields = selectorOf("matchFields");
    return labels && fields ? NodeTerm{*labels, *fields} : NodeTerm{};
}

bool NodeTerm::matches(const NodeTraits &node) const
{
    if (fields.isEmpty())
        return !labels.isEmpty() && labels.matches(node.labels);
    return labels.matches(node.labels) &&
           fields.matches(StringMap{{QStringLiteral("metadata.name"), node.name}});
}

NodeConstraints NodeConstraints::of(const QJsonObject &podSpec)
{
    NodeConstraints constraints;
    constraints.nodeName = stringAt(podSpec, "nodeName");
    constraints.nodeSelector = Selector::fromMap(stringMapAt(podSpec, "nodeSelector"));
    constraints.tolerations = tolerationsOf(podSpec);

    const QJsonObject affinity = objectAt(podSpec, "affinity.nodeAffinity");
    const QJsonValue required = valueAt(affinity, "requiredDuringSchedulingIgnoredDuringExecution");
    if (required.isObject()) {
        constraints.requiredTerms = QList<NodeTerm>();
        for (const QJsonObject &term : objectsAt(required.toObject(), "nodeSelectorTerms"))
            constraints.requiredTerms->append(NodeTerm::of(term));
    }
    for (const QJsonObject &preferred :
         objectsAt(affinity, "preferredDuringSchedulingIgnoredDuringExecution")) {
        NodeTerm term = NodeTerm::of(objectAt(preferred, "preference"));
        term.weight = integerAt(preferred, "weight");
        constraints.preferredTerms.append(term);
    }
    return constraints;
}

bool NodeConstraints::selects(const NodeTraits &node) const
{
    if ((!nodeName.isEmpty() && nodeName != node.name) || !nodeSelector.matches(node.labels))
        return false;
    return !requiredTerms || std::ranges::any_of(*requiredTerms, [&](const NodeTerm &term) {
        return term.matches(node);
    });
}

bool NodeConstraints::tolerates(const Taint &taint) const
{
    return std::ranges::any_of(
        tolerations, [&](const Toleration &toleration) { return toleration.tolerates(taint); });
}

const Taint *NodeConstraints::blockingTaint(const NodeTraits &node) const
{
    for (const Taint &taint : node.taints) {
        if (taint.effect != kPreferNoSchedule && !tolerates(taint))
            return &taint;
    }
    return nullptr;
}

bool NodeConstraints::canKeepRunning(const NodeTraits &node) const
{
    return selects(node) && std::ranges::all_of(node.taints, [&](const Taint &taint) {
               return taint.effect != kNoExecute || tolerates(taint);
           });
}

} // namespace qd::kube::scheduling
