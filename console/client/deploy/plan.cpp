// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"

#include <QSet>

namespace qd::deploy {
namespace {

using kube::hasReason;
using kube::stringAt;
using kubeclient::Client;

/// Puts an object after the kinds that it may need.
qsizetype applyRank(const QJsonObject &object)
{
    static const QString kinds = "Namespace CustomResourceDefinition ServiceAccount ClusterRole "
                                 "Role Secret ConfigMap PersistentVolumeClaim RoleBinding Service";
    static const QStringList first = kinds.split(u' ');
    return std::ranges::find(first, stringAt(object, "kind")) - first.begin();
}

Result<void> prepare(Application &app)
{
    for (const QString &name : {app.name, app.ns}) {
        if (!kube::isDnsLabel(name))
            return invalid("Invalid name \"" + name + "\"; expected a-z, 0-9 and -, up to 63");
    }
    if (app.objects.isEmpty() || app.objects.size() > kMaxObjects)
        return invalid(QStringLiteral("An application needs 1 to %1 objects").arg(kMaxObjects));
    QSet<QString> seen;
    for (QJsonObject &object : app.objects) {
        for (const char *key : {"apiVersion", "kind", "metadata.name"})
            QD_TRY(require(!stringAt(object, key).isEmpty(), nameOf(object) + " has no " + key));
        const QString identity = identityOf(object, app.ns);
        QD_TRY(require(!seen.contains(identity), nameOf(object) + " is defined twice"));
        seen.insert(identity);
        if (applyRank(object) == 0)
            continue; // applications may share a namespace
        if (!kube::objectAt(object, "metadata.labels").contains(kInstanceLabel))
            kube::setEntry(object, "metadata.labels", kInstanceLabel, app.name);
        const QString owner = app.ns + u'/' + app.name;
        kube::setEntry(object, "metadata.annotations", kOwnerAnnotation, owner);
        kube::setEntry(object, "metadata.annotations", kSourceAnnotation, app.source);
    }
    std::ranges::stable_sort(app.objects, {}, applyRank);
    return {};
}

QJsonObject desiredPart(QJsonObject object)
{
    for (const char *path :
         {"status", "metadata.managedFields", "metadata.resourceVersion", "metadata.generation"})
        kube::removeAt(object, path);
    return object;
}

/// Whether the plan creates a `kind` with this value at `path`.
bool creates(const Plan &plan, QStringView kind, const char *path, const QString &value)
{
    return std::ranges::any_of(plan.changes, [&](const Change &change) {
        return change.action == Change::Create && stringAt(change.object, "kind") == kind &&
               stringAt(change.object, path) == value;
    });
}

/// A server that accepts any value of the annotation would ignore it, and keep one copy.
Task<> checkReplication(Client client, QJsonObject claim)
{
    const QString mark = QStringLiteral("quarterdeck/replicated");
    if (stringAt(claim, "kind") != u"PersistentVolumeClaim" ||
        kube::annotationOf(claim, mark) != u"true")
        co_return {};
    claim["metadata"] =
        QJsonObject{{"generateName", "probe-"}, {"annotations", QJsonObject{{mark, "probe"}}}};
    const kubeclient::WriteOptions options{.dryRun = true};
    const auto accepted = co_await client.create(claim, options);
    if (accepted)
        co_return fail(code::unsupported, "This cluster cannot replicate volumes; upgrade it");
    co_return {};
}

Task<Change> planObject(Client client, Plan &plan, QJsonObject object)
{
    const Application &app = plan.application;
    const QString kind = stringAt(object, "kind");
    Change change{Change::Create, object, {}, object};
    if (creates(plan, u"CustomResourceDefinition", "spec.names.kind", kind)) {
        plan.warnings += nameOf(object) + " is not validated, because its kind is new";
        co_return change;
    }
    const auto stored = co_await client.getStored(object, app.ns);
    if (!stored && !hasReason(stored.error(), "NotFound"))
        co_return fail(stored.error());
    kubeclient::WriteOptions options{app.ns, true, true};
    const QString ns = kube::valueAt(object, "metadata.namespace").toString(app.ns);
    if (!stored && creates(plan, u"Namespace", "metadata.name", ns)) {
        kube::removeAt(object, "metadata.namespace"); // a dry run needs an existing one
        options.ns = "default";
        const auto trial = co_await client.create(object, options);
        if (trial)
            plan.warnings += trial->warnings;
        else if (hasReason(trial.error(), "Forbidden") || hasReason(trial.error(), "NotFound"))
            plan.warnings += nameOf(object) + " is not validated, because its namespace is new";
        else if (!hasReason(trial.error(), "AlreadyExists"))
            co_return fail(trial.error());
        co_return change;
    }
    change.before = stored.value_or(QJsonObject());
    if (const QString owner = ownerOf(change.before); stored && kind != u"Namespace") {
        if (owner.isEmpty())
            plan.warnings += nameOf(object) + " already exists, and becomes part of " + app.name;
        else if (kube::annotationOf(*stored, kOwnerAnnotation) != ownerOf(object))
            co_return fail(code::conflict, "It belongs to the application or release " + owner);
    }
    // A claim cannot shrink, and health advises to enlarge one, which no Compose file records.
    constexpr std::string_view size = "spec.resources.requests.storage";
    if (kind == claimResource().kindName && kube::unitsOf(kube::valueAt(change.before, size)) >
                                                kube::unitsOf(kube::valueAt(object, size))) {
        kube::setAt(object, size, kube::valueAt(change.before, size));
        change.object = object;
        if (app.source != u"compose")
            plan.warnings += nameOf(object) + " keeps its larger size, " + stringAt(object, size);
    }
    const auto trial = co_await client.apply(object, options);
    if (stored && (kind == u"Job" || kind == u"Pod") &&
        (trial ? statusOf(*stored).state == Status::Failed : hasReason(trial.error(), "Invalid"))) {
        const auto fresh = co_await client.create(object, options);
        if (!fresh && !hasReason(fresh.error(), "AlreadyExists"))
            co_return fail(fresh.error());
        change.action = Change::Replace;
        co_return change;
    }
    QD_CO_TRY(trial);
    plan.warnings += trial->warnings;
    if (stored) {
        change.after = trial->object;
        const bool isSame = desiredPart(*stored) == desiredPart(change.after);
        change.action = isSame ? Change::Unchanged : Change::Update;
    }
    co_return change;
}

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
Task<> planPruning(Client client, Plan &plan, QList<Revision> history, bool withVolumes)
{
    const Application &app = plan.application;
    QMap<QString, QJsonObject> candidates;
    for (auto revision = history.crbegin(); revision != history.crend(); ++revision) {
        for (const QJsonObject &object : revision->application.objects)
            candidates.insert(identityOf(object, app.ns), object);
    }
    for (const QJsonObject &object : app.objects)
        candidates.remove(identityOf(object, app.ns));
    for (const QJsonObject &object : std::as_const(candidates)) {
        const auto stored = co_await client.getStored(object, app.ns);
        if (stored && ownerOf(*stored) == app.ns + u'/' + app.name)
            addRemoval(plan, *stored, withVolumes);
        else if (!stored && stored.error().code == code::badInput) // its kind is no longer served
            plan.warnings += nameOf(object) + ": " + stored.error().text();
        else if (!stored && !hasReason(stored.error(), "NotFound"))
            co_return fail(stored.error().during(nameOf(object)));
    }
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
        if (stringAt(object, "kind") == claimResource().kindName)
            names.removeAll(stringAt(object, "metadata.name"));
    }
    return names;
}

/// An external claim loses its owner, because no revision remains to record that it is external.
void keepClaims(Plan &plan, const Removal &removal)
{
    for (Change &change : plan.changes) {
        const QString name = stringAt(change.object, "metadata.name");
        const bool isExternal = removal.externalClaims.contains(name);
        if (stringAt(change.object, "kind") == claimResource().kindName &&
            (isExternal || removal.keptClaims.contains(name))) {
            change.action = Change::Keep;
            change.disowns = isExternal && !ownerOf(change.object).isEmpty();
        }
    }
}

/// A database is of no use without its password. Revisions have no owner, and are not kept.
void keepSecretsWithClaims(Plan &plan)
{
    const bool hasClaims = std::ranges::any_of(plan.changes, [](const Change &change) {
        return stringAt(change.object, "kind") == claimResource().kindName;
    });
    for (Change &change : plan.changes) {
        if (hasClaims && stringAt(change.object, "kind") == u"Secret" &&
            !ownerOf(change.object).isEmpty())
            change.action = Change::Keep;
    }
}

} // namespace

QString nameOf(const QJsonObject &object)
{
    return stringAt(object, "kind") + u'/' + stringAt(object, "metadata.name");
}

QString ownerOf(const QJsonObject &object)
{
    const QString release = kube::annotationOf(object, "meta.helm.sh/release-name");
    if (release.isEmpty())
        return kube::annotationOf(object, kOwnerAnnotation);
    return kube::annotationOf(object, "meta.helm.sh/release-namespace") + u'/' + release;
}

const kube::Resource &claimResource()
{
    static const kube::Resource type{{}, "PersistentVolumeClaim",   {}, "persistentvolumeclaims",
                                     {}, kube::Resource::Namespaced};
    return type;
}

Task<QList<QJsonObject>> ownedObjects(Client client, Application application, kube::Resource type)
{
    auto listing = client.list(type, {.ns = application.ns});
    QD_CO_TRY_ASSIGN(all, co_await listing);
    QList<QJsonObject> owned = all->items;
    const QString owner = application.ns + u'/' + application.name;
    owned.removeIf([&owner](const QJsonObject &object) { return ownerOf(object) != owner; });
    co_return owned;
}

Task<Plan> plan(Client client, Application application)
{
    QD_CO_TRY(prepare(application));
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, application));
    Plan result{application, {}, {}, history->value(0).number};
    QD_CO_TRY_ASSIGN(kept, co_await keptSecrets(client, application));
    result.warnings += replacedSecretWarnings(*kept, application.objects);
    QJsonObject home{{"apiVersion", "v1"}, {"kind", "Namespace"}};
    kube::setAt(home, "metadata.name", application.ns);
    const auto stored = co_await client.getStored(home, application.ns); // may be forbidden
    if (!stored && hasReason(stored.error(), "NotFound") &&
        std::ranges::count(application.objects, nameOf(home), nameOf) == 0)
        result.changes.append({Change::Create, home, {}, home});
    for (const QJsonObject &object : std::as_const(application.objects)) {
        QD_CO_TRY(co_await checkReplication(client, object));
        const auto change = co_await planObject(client, result, object);
        if (!change)
            co_return fail(change.error().during(nameOf(object)));
        result.changes.append(*change);
        for (const QJsonObject &entry : kube::objectsAt(object, "spec.ports")) {
            const int port = entry["port"].toInt();
            if (stringAt(object, "spec.type") == u"LoadBalancer" && (port == 80 || port == 443))
                result.warnings += nameOf(object) + " takes port " + QString::number(port) +
                                   " from every domain that is served at the nodes' addresses";
        }
    }
    QD_CO_TRY(co_await planPruning(client, result, *history, false));
    keepClaims(result, {.externalClaims = externalClaimsOf(application.objects)});
    co_return result;
}

Task<Plan> planRemoval(Client client, Application application, Removal removal)
{
    QList<QJsonObject> further = std::exchange(application.objects, {});
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, application));
    Plan result{application, {}};
    QD_CO_TRY(co_await planPruning(client, result, *history, removal.deletesVolumes));
    QD_CO_TRY_ASSIGN(claims, co_await ownedObjects(client, application, claimResource()));
    const kube::Resource &secretType = kube::resourceOf(kube::Kind::Secret);
    QD_CO_TRY_ASSIGN(secrets, co_await ownedObjects(client, application, secretType));
    further += *claims + *secrets;            // those that an earlier removal has kept
    for (const Revision &revision : *history) // last, so that a failed removal can be repeated
        further.append(revision.record);
    for (const QJsonObject &object : std::as_const(further))
        addRemoval(result, object, removal.deletesVolumes);
    removal.externalClaims += externalClaimsOf(history->value(0).application.objects);
    keepClaims(result, removal);
    if (!removal.deletesVolumes)
        keepSecretsWithClaims(result);
    co_return result;
}

} // namespace qd::deploy
