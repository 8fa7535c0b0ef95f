// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/rbac.h"

// The state is a prefix of one log, so an owner that it lacks is gone; it cannot arrive later.
namespace qd::kube::controllers {
namespace {

bool waitsForDependents(const Object &object)
{
    return object.deleting && hasFinalizer(object, kForegroundFinalizer);
}

struct Owners {
    bool anyRemains = false; ///< exists and stays, or is of a kind that is not served here
    bool anyWaits = false;   ///< is being deleted in the foreground
    QStringList leaving;     ///< the UIDs of those that are gone or wait
};

bool isNewerThanVersion02(const Resource &resource)
{
    static const QStringList groups{
        "certificates.k8s.io", "flowcontrol.apiserver.k8s.io", "node.k8s.io", "resource.k8s.io",
        "storage.k8s.io"};
    static const QStringList names{
        "IPAddress", "PodTemplate", "ServiceCIDR", "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding"};
    return !resource.has(Resource::Custom) && resource.kindName != u"StorageClass" &&
           (groups.contains(resource.group) || names.contains(resource.kindName));
}

/// Earlier versions kept the objects whose owners they did not serve; 0.1 served only the kinds of
/// the enumeration. Each upgrade added a default role, which dates it.
bool predatesKind(const State &state, const Object &object, Kind kind)
{
    if (kind <= Kind::Event)
        return false;
    constexpr std::string_view created = "metadata.creationTimestamp";
    const char *name =
        isNewerThanVersion02(resourceOf(kind)) ? "system:kube-scheduler" : "cluster-admin";
    const ObjectPtr role = state.find({rbac::kClusterRole, {}, name});
    return !role || timeAt(object.json, created) < timeAt(role->json, created);
}

Owners classifyOwners(const State &state, const Object &object)
{
    Owners owners;
    for (const QJsonObject &reference : objectsAt(object.json, "metadata.ownerReferences")) {
        const QString uid = reference["uid"].toString();
        const auto key = ownerKey(state, object, reference);
        const ObjectPtr owner = key ? state.find(*key) : nullptr;
        const bool exists = owner && owner->uid == uid;
        if (!key ||
            (exists ? !waitsForDependents(*owner) : predatesKind(state, object, key->kind))) {
            owners.anyRemains = true;
        } else {
            owners.anyWaits |= exists;
            owners.leaving.append(uid);
        }
    }
    return owners;
}

bool blocksDeletionOf(const State &state, const Object &dependent, const Object &owner)
{
    return std::ranges::any_of(
        objectsAt(dependent.json, "metadata.ownerReferences"), [&](const QJsonObject &reference) {
            return reference["uid"] == owner.uid && reference["blockOwnerDeletion"].toBool() &&
                   ownerKey(state, dependent, reference) == owner.key;
        });
}

/// Whether `object` is waiting, directly or through others, for the deletion of `root`.
bool waitsFor(const State &state, const Object &object, const Object &root)
{
    std::set<QString> visited{root.uid};
    std::vector<const Object *> pending{&root};
    while (!pending.empty()) {
        const Object &next = *pending.back();
        pending.pop_back();
        for (const QJsonObject &reference : objectsAt(next.json, "metadata.ownerReferences")) {
            const auto key = ownerKey(state, next, reference);
            const ObjectPtr owner = key ? state.find(*key) : nullptr;
            if (!owner || !waitsForDependents(*owner) || !blocksDeletionOf(state, next, *owner))
                continue;
            if (owner->uid == object.uid)
                return true;
            if (visited.insert(owner->uid).second)
                pending.push_back(owner.get());
        }
    }
    return false;
}

void finalizeOwner(const State &state, Plan &plan)
{
    const Object &owner = *plan.subject;
    const std::vector<ObjectPtr> dependents = state.dependentsOf(owner.uid);
    plan.cooldownMs = std::ssize(dependents) / kPodsPerCooldownMs;
    if (hasFinalizer(owner, kOrphanFinalizer)) {
        for (auto it = dependents.begin(); it != dependents.end() && !plan.isFull(); ++it)
            plan.updateInBulk(*it, withoutOwners((*it)->json, {owner.uid}));
        if (dependents.empty())
            plan.update(plan.subject, withoutFinalizer(owner.json, kOrphanFinalizer));
        return;
    }
    // In a cycle of owners, each would wait for the next forever.
    const auto blocks = [&](const ObjectPtr &dependent) {
        return blocksDeletionOf(state, *dependent, owner) && !waitsFor(state, *dependent, owner);
    };
    if (std::ranges::none_of(dependents, blocks))
        plan.update(plan.subject, withoutFinalizer(owner.json, kForegroundFinalizer));
}

void ensureDefaultAccount(const State &state, const QString &ns, Plan &plan)
{
    if (state.find({Kind::ServiceAccount, ns, "default"}))
        return;
    const QJsonObject metadata{{"namespace", ns}, {"name", "default"}};
    plan.create(
        Kind::ServiceAccount,
        {{"apiVersion", "v1"}, {"kind", "ServiceAccount"}, {"metadata", metadata}});
}

void ensureRootCa(const Input &input, const QString &ns, Plan &plan)
{
    const QJsonObject data{{"ca.crt", input.rootCa}};
    if (const ObjectPtr existing = input.state.find({Kind::ConfigMap, ns, kRootCaConfigMap})) {
        QJsonObject json = existing->json;
        json.insert(u"data", data);
        return plan.update(existing, json);
    }
    const QJsonObject metadata{{"namespace", ns}, {"name", kRootCaConfigMap}};
    plan.create(Kind::ConfigMap, {{"metadata", metadata}, {"data", data}});
}

constexpr QLatin1String kContentFailure("NamespaceDeletionContentFailure");

bool isPodOrWorkload(const Object &object)
{
    return object.key.kind == Kind::Pod || valueAt(object.json, "spec.template.spec").isObject();
}

} // namespace

bool needsCollection(const State &state, const Object &object)
{
    if (object.deleting)
        return hasFinalizer(object, kForegroundFinalizer) || hasFinalizer(object, kOrphanFinalizer);
    return !object.ownerUids.isEmpty() && !classifyOwners(state, object).leaving.isEmpty();
}

void collectGarbage(const Input &input, Plan &plan)
{
    using Propagation = DeleteOptions::Propagation;
    const Object &object = *plan.subject;
    if (!needsCollection(input.state, object))
        return;
    if (object.deleting)
        return finalizeOwner(input.state, plan);
    const Owners owners = classifyOwners(input.state, object);
    if (owners.anyRemains)
        plan.update(plan.subject, withoutOwners(object.json, owners.leaving));
    else if (hasFinalizer(object, kOrphanFinalizer))
        plan.remove(plan.subject, Propagation::Orphan);
    else if (
        hasFinalizer(object, kForegroundFinalizer) ||
        (owners.anyWaits && !input.state.dependentsOf(object.uid).empty()))
        plan.remove(plan.subject, Propagation::Foreground);
    else
        plan.remove(plan.subject);
}

void reconcileDefinition(const Input &input, Plan &plan)
{
    if (!plan.subject->deleting)
        return;
    const State::Objects &objects = input.state.all(kinds::kindDefinedBy(*plan.subject));
    for (const auto &[key, object] : objects) {
        if (!object->deleting)
            plan.remove(object);
    }
    plan.cooldownMs = std::ssize(objects) / kPodsPerCooldownMs;
    if (objects.empty())
        plan.update(
            plan.subject, withoutFinalizer(plan.subject->json, kinds::kDefinitionFinalizer));
}

void reconcileNamespace(const Input &input, Plan &plan)
{
    const Object &ns = *plan.subject;
    if (!ns.deleting) {
        ensureDefaultAccount(input.state, ns.key.name, plan);
        if (!input.rootCa.isEmpty())
            ensureRootCa(input, ns.key.name, plan);
        return;
    }
    // Network policies, Secrets and the rest outlast the pods that they protect and serve.
    const bool awaitsPods = !input.state.inNamespace(Kind::Pod, ns.key.name).empty();
    QStringList remaining;
    for (const Resource &resource : resources()) {
        if (!resource.has(Resource::Namespaced))
            continue;
        const std::vector<ObjectPtr> objects = input.state.inNamespace(resource.kind, ns.key.name);
        for (const ObjectPtr &object : objects) {
            if (!object->deleting && (!awaitsPods || isPodOrWorkload(*object)))
                plan.remove(object);
        }
        if (!objects.empty()) {
            remaining.append(QStringLiteral("%1.%2 has %3 resource instances")
                                 .arg(resource.plural, resource.group)
                                 .arg(objects.size()));
        }
        plan.cooldownMs += std::ssize(objects) / kPodsPerCooldownMs;
    }
    QJsonObject json = ns.json;
    if (!plan.actions.empty()) {
        if (findCondition(json, kContentFailure).isEmpty())
            return;
        plan.actions.clear(); // they may fail, so the report of success goes first
        removeCondition(json, kContentFailure);
        return plan.update(plan.subject, json);
    }
    setCondition(
        json,
        makeCondition(
            kContentFailure, "False", "ContentDeleted",
            "All content successfully deleted, may be waiting on finalization"),
        input.nowMs);
    if (remaining.isEmpty()) {
        removeCondition(json, "NamespaceContentRemaining");
        json = withoutFinalizer(json, "kubernetes", "spec.finalizers");
    } else {
        const QString message = "Some resources are remaining: " + remaining.join(", ");
        setCondition(
            json,
            makeCondition("NamespaceContentRemaining", "True", "SomeResourcesRemain", message),
            input.nowMs);
    }
    plan.update(plan.subject, json);
}

} // namespace qd::kube::controllers
