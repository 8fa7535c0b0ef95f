// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/csi_needs.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/replication.h"
#include "shared/formats/kube/quantity.h"

#include <set>

namespace qd::kube::scheduling {
namespace {

/// Its volume's driver, or else its provisioner. Empty for the built-in ones.
QString externalDriverOf(const State &state, const ObjectPtr &claim)
{
    if (!claim)
        return {};
    const ObjectPtr volume = kinds::boundVolumeOf(state, *claim);
    const QString name =
        volume ? stringAt(volume->json, "spec.csi.driver") : kinds::provisionerOf(state, *claim);
    return name == kinds::kLocalDriver || name == kinds::kReplicatedProvisioner ? QString() : name;
}

bool isInAllowedTopology(const Object &storageClass, const Object &node)
{
    const auto matches = [&node](const QJsonObject &expression) {
        const auto label = node.labels.find(stringAt(expression, "key"));
        return label != node.labels.end() && stringsAt(expression, "values").contains(*label);
    };
    const QList<QJsonObject> terms = objectsAt(storageClass.json, "allowedTopologies");
    return terms.isEmpty() || std::ranges::any_of(terms, [&](const QJsonObject &term) {
               return std::ranges::all_of(objectsAt(term, "matchLabelExpressions"), matches);
           });
}

/// The topologies in which the driver reports enough space for the claim.
QList<Selector> topologiesWithSpace(const State &state, const Object &claim)
{
    QList<Selector> topologies;
    for (const auto &entry : state.all(kinds::kStorageCapacity)) {
        const QJsonObject &json = entry.second->json;
        const char *limit = json.contains(u"maximumVolumeSize") ? "maximumVolumeSize" : "capacity";
        if (!json.contains(u"nodeTopology") ||
            stringAt(json, "storageClassName") != stringAt(claim.json, "spec.storageClassName") ||
            unitsOf(valueAt(json, limit)) <
                unitsOf(valueAt(claim.json, "spec.resources.requests.storage")))
            continue;
        if (const auto selector = Selector::fromLabelSelector(objectAt(json, "nodeTopology")))
            topologies.append(*selector);
    }
    return topologies;
}

/// `refusals` has a reason by node.
void refuseForProvisioning(
    const State &state, const Object &claim, const QString &driver, StringMap &refusals)
{
    const QJsonObject spec = kinds::csiDriverSpec(state, driver);
    const QList<Selector> spacious = topologiesWithSpace(state, claim);
    const ObjectPtr selected =
        state.find({Kind::Node, {}, annotationOf(claim.json, kinds::kSelectedNodeAnnotation)});
    for (const auto &entry : state.all(Kind::Node)) {
        const Object &node = *entry.second;
        const QString &name = node.key.name;
        const auto includesNode = [&node](const Selector &each) {
            return each.matches(node.labels);
        };
        if (selected) {
            if (selected->key != node.key)
                refusals.insert(name, "the volume is being created for " + selected->key.name);
        } else if (!isInAllowedTopology(*kinds::classOf(state, claim), node)) {
            refusals.insert(name, "node(s) are outside the class's allowedTopologies");
        } else if (!spec.isEmpty() && kinds::csiRegistration(state, name, driver).isEmpty()) {
            refusals.insert(name, "node(s) do not run the CSI driver " + driver);
        } else if (
            boolAt(spec, "storageCapacity") && std::ranges::none_of(spacious, includesNode)) {
            refusals.insert(name, "node(s) did not have enough free storage");
        }
    }
}

void refuseForVolumeLimit(
    const State &state, const QString &driver, const std::set<Key> &claims, const ClaimUsers &users,
    StringMap &refusals)
{
    QHash<QString, qint64> others; // by node
    for (const auto &[key, nodes] : users) {
        if (claims.contains(key) || externalDriverOf(state, state.find(key)) != driver)
            continue;
        for (auto node = nodes.keyBegin(); node != nodes.keyEnd(); ++node)
            ++others[*node];
    }
    for (const auto &entry : state.all(Kind::Node)) {
        const QString &node = entry.first.name;
        const qint64 limit =
            integerAt(kinds::csiRegistration(state, node, driver), "allocatable.count", -1);
        if (limit >= 0 && others.value(node) + std::ssize(claims) > limit)
            refusals.insert(node, "node(s) exceed max volume count");
    }
}

} // namespace

Result<NodeConstraints>
nodesForDrivers(const State &state, const QList<Key> &claims, const ClaimUsers &users)
{
    StringMap refusals;
    std::map<QString, std::set<Key>> byDriver;
    for (const Key &key : claims) {
        const ObjectPtr claim = state.find(key);
        const QString driver = externalDriverOf(state, claim);
        if (driver.isEmpty())
            continue;
        byDriver[driver].insert(key);
        if (kinds::waitsForPod(state, *claim) && !users.contains(key))
            refuseForProvisioning(state, *claim, driver, refusals);
    }
    for (const auto &[driver, keys] : byDriver)
        refuseForVolumeLimit(state, driver, keys, users, refusals);
    if (refusals.isEmpty())
        return NodeConstraints();
    if (refusals.size() == std::ssize(state.all(Kind::Node))) {
        QStringList reasons = refusals.values();
        reasons.removeDuplicates();
        return fail(code::conflict, reasons.join(u", "));
    }
    NodeTerm term;
    term.fields.requirements.append({"metadata.name", Selector::Operator::NotIn, refusals.keys()});
    return NodeConstraints{.requiredTerms = QList{term}};
}

} // namespace qd::kube::scheduling
