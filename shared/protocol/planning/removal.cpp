// SPDX-License-Identifier: GPL-3.0-or-later
// What a deployment prunes, and what a removal deletes and keeps.
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/planning/history.h"
#include "shared/protocol/planning/planner.h"

namespace qd::deploy {
namespace {

using kube::hasReason;
using kube::stringAt;

void addRemoval(Plan &plan, const QJsonObject &stored, bool withVolumes)
{
    const QString kind = stringAt(stored, "kind");
    const bool isKept = kind.startsWith(u"PersistentVolume")
                            ? !withVolumes
                            : kind == u"Namespace" || kind == u"CustomResourceDefinition" ||
                                  kube::annotationOf(stored, "helm.sh/resource-policy") == u"keep";
    const auto isPlanned = [id = identityOf(stored)](const Change &change) {
        return identityOf(change.before) == id;
    };
    if (std::ranges::none_of(plan.changes, isPlanned))
        plan.changes.append({isKept ? Change::Keep : Change::Delete, stored, stored});
}

/// Removes what earlier revisions have deployed, if it still belongs to the application.
Task<> addEarlierObjects(Target *cluster, Plan *plan, QList<Revision> history, bool withVolumes)
{
    const Application &app = plan->application;
    QMap<QString, QJsonObject> candidates;
    for (auto revision = history.crbegin(); revision != history.crend(); ++revision) {
        for (const QJsonObject &object : revision->application.objects)
            candidates.insert(identityOf(object, app.ns), object);
    }
    for (const QJsonObject &object : app.objects)
        candidates.remove(identityOf(object, app.ns));
    const qsizetype firstRemoval = plan->changes.size();
    for (const QJsonObject &object : std::as_const(candidates)) {
        const auto served = co_await cluster->collectionOf(object);
        if (!served && served.error().code == code::badInput) // its kind is no longer served
            plan->warnings += nameOf(object) + ": " + served.error().text();
        const auto stored = co_await cluster->find(object);
        if (!stored)
            co_return fail(stored.error().during(nameOf(object)));
        if (ownerOf(*stored) == app.ns + u'/' + app.name)
            addRemoval(*plan, *stored, withVolumes);
    }
    // A closed port would open when its route is deleted, while the pods still drain.
    std::stable_partition(
        plan->changes.begin() + firstRemoval, plan->changes.end(), [](const Change &change) {
            return !kube::annotationOf(change.before, kube::kClosedPortsAnnotation).isEmpty();
        });
    co_return {};
}

QStringList externalClaimsOf(const QList<QJsonObject> &objects)
{
    QStringList names;
    for (const QJsonObject &object : objects) {
        for (const QJsonObject &volume :
             kube::objectsAt(object, "spec.template.spec.volumes") +
                 kube::objectsAt(object, "spec.jobTemplate.spec.template.spec.volumes"))
            names += stringAt(volume, "persistentVolumeClaim.claimName");
    }
    for (const QJsonObject &object : objects) {
        if (stringAt(object, "kind") == kClaimKind)
            names.removeAll(stringAt(object, "metadata.name"));
        for (const QString &claim : kube::composepod::borrowedClaimsOf(podOf(object)))
            names.removeAll(claim);
    }
    return names;
}

/// An external claim loses its owner, because no revision remains to record that it is external.
void keepClaims(Plan &plan, const Removal &removal)
{
    for (Change &change : plan.changes) {
        if (!kube::sharing::holderOf(change.object).isEmpty())
            continue; // a link has no data to keep
        if (const QString users = kube::annotationOf(change.object, kube::sharing::kWith);
            !users.isEmpty() && change.action == Change::Delete) {
            change.action = Change::Keep;
            plan.warnings += nameOf(change.object) + " is kept, because it is shared with " + users;
        }
        const QString name = stringAt(change.object, "metadata.name");
        const bool isExternal = removal.externalClaims.contains(name);
        if (stringAt(change.object, "kind") == kClaimKind &&
            (isExternal || removal.keptClaims.contains(name))) {
            change.action = Change::Keep;
            change.disowns = isExternal && !ownerOf(change.object).isEmpty();
        }
    }
}

/// Another application of the namespace mounts a claim directly, so no link protects it.
Task<> keepMountedClaims(Target *cluster, Plan *plan)
{
    const Application &app = plan->application;
    kube::StringMap users; // by nameOf() the claim
    for (const char *kind : {"Deployment", "Job"}) {
        const auto listed = co_await cluster->listAll(referenceTo(kind, app.ns));
        if (!listed && hasReason(listed.error(), "Forbidden"))
            continue;
        QD_CO_TRY(listed);
        for (const QJsonObject &workload : *listed) {
            const QString owner = ownerOf(workload);
            if (owner.isEmpty() || owner == app.ns + u'/' + app.name)
                continue;
            for (const QString &claim : externalClaimsOf(QList<QJsonObject>(1, workload)))
                users["PersistentVolumeClaim/" + claim] = owner;
        }
    }
    for (Change &change : plan->changes) {
        const QString name = nameOf(change.object);
        if (change.action == Change::Delete && users.contains(name)) {
            change.action = Change::Keep;
            plan->warnings += name + " is kept, because it is shared with " + users[name];
        }
    }
    co_return {};
}

/// A database is of no use without its password. Revisions have no owner, and are not kept.
void keepSecretsWithClaims(Plan &plan)
{
    const bool hasClaims = std::ranges::any_of(plan.changes, [](const Change &change) {
        return stringAt(change.object, "kind") == kClaimKind;
    });
    for (Change &change : plan.changes) {
        if (hasClaims && stringAt(change.object, "kind") == u"Secret" &&
            !ownerOf(change.object).isEmpty())
            change.action = Change::Keep;
    }
}

} // namespace

Task<> planPruning(Target *cluster, Plan *plan, QList<Revision> history)
{
    QD_CO_TRY(co_await addEarlierObjects(cluster, plan, history, false));
    keepClaims(*plan, {.externalClaims = externalClaimsOf(plan->application.objects)});
    co_return {};
}

Task<Plan> planDeletion(Target *cluster, Application application, Removal removal)
{
    QList<QJsonObject> further = std::exchange(application.objects, {});
    QD_CO_TRY_ASSIGN(history, co_await readRevisions(cluster, application));
    Plan result{application, {}};
    QD_CO_TRY(co_await addEarlierObjects(cluster, &result, *history, removal.deletesVolumes));
    QD_CO_TRY_ASSIGN(claims, co_await ownedObjects(cluster, application, kClaimKind));
    QD_CO_TRY_ASSIGN(secrets, co_await ownedObjects(cluster, application, "Secret"));
    QD_CO_TRY_ASSIGN(maps, co_await ownedObjects(cluster, application, "ConfigMap"));
    if (history->isEmpty() && application.source == u"compose") { // only `run` has been used
        const auto policies = co_await ownedObjects(cluster, application, "NetworkPolicy");
        further += policies.value_or(QList<QJsonObject>()); // they may be forbidden
    }
    further += *claims + *secrets + *maps; // kept by an earlier removal, or in no revision
    // The newest revision goes last, so that a failed removal can be repeated.
    for (auto revision = history->crbegin(); revision != history->crend(); ++revision)
        further.append(revision->record);
    for (const QJsonObject &object : std::as_const(further))
        addRemoval(result, object, removal.deletesVolumes);
    removal.externalClaims += externalClaimsOf(history->value(0).application.objects);
    keepClaims(result, removal);
    if (removal.deletesVolumes)
        QD_CO_TRY(co_await keepMountedClaims(cluster, &result));
    else
        keepSecretsWithClaims(result);
    co_return result;
}

} // namespace qd::deploy
