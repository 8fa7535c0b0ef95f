// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/client_target.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "console/client/deploy/startable.h"
#include "console/client/deploy/update_order.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/cluster_defaults.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/image_pins.h"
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

/// Whether `stored` has every value of the manifest, as it is written there.
bool covers(const QJsonValue &stored, const QJsonValue &manifest)
{
    if (manifest.isArray()) {
        const QJsonArray have = stored.toArray();
        const QJsonArray want = manifest.toArray();
        return std::equal(have.begin(), have.end(), want.begin(), want.end(), covers);
    }
    if (!manifest.isObject())
        return stored == manifest;
    const QJsonObject wanted = manifest.toObject();
    for (auto it = wanted.begin(); it != wanted.end(); ++it) {
        const bool isAtomic = it.key().endsWith(u"selector", Qt::CaseInsensitive);
        if (isAtomic ? stored[it.key()] != *it : !covers(stored[it.key()], *it))
            return false;
    }
    return stored.isObject();
}

/// The cluster, read with one request for each kind.
struct Survey : ClientTarget {
    using ClientTarget::ClientTarget;

    Task<QJsonObject> lookUp(QJsonObject manifest, QString application)
    {
        const QString group = stringAt(manifest, "apiVersion") + u' ' + stringAt(manifest, "kind") +
                              u' ' + namespaceOf(manifest) + u' ';
        if (!listed.contains(group)) {
            listed.insert(group, {});
            const auto items = co_await list(manifest, kInstanceLabel + u'=' + application);
            for (const QJsonObject &item : items.value_or(QList<QJsonObject>())) // else find()
                listed.insert(group + stringAt(item, "metadata.name"), item);
        }
        if (const auto item = listed.value(group + stringAt(manifest, "metadata.name"));
            !item.isEmpty())
            co_return item;
        co_return co_await find(manifest);
    }

    QHash<QString, QJsonObject> listed;
    QHash<QString, QJsonObject> applied; ///< the manifests of a revision that was applied whole
};

/// Applying a template without its pins would replace the pods.
void keepPins(QJsonObject &object, const QJsonObject &stored, const kube::StringMap &recorded)
{
    const QJsonObject pins = kube::imagePinsOf(podOf(stored));
    kube::StringMap images;
    for (const QString &image : pins.keys()) {
        const QString key = imageKey(object, image);
        const QString pin = pins[image].toString();
        images.insert(key, kube::isSameImage(pin, recorded.value(key, pin)) ? pin : recorded[key]);
    }
    pinImages(object, images);
    if (const QString held = kube::annotationOf(podOf(stored), kube::kImageHoldAnnotation);
        !held.isEmpty())
        kube::setEntry(
            object, "spec.template.metadata.annotations", kube::kImageHoldAnnotation, held);
}

/// Compose's default options would replace the pods of an earlier release. That can wait until one
/// of them is replaced anyway, whose address the others may have cached. Returns warnings.
QStringList postponeRestarts(Application &app, const Application &last)
{
    static const QStringList defaults{"{}", R"({"healthcheck":{}})"};
    QList<QJsonObject> objects = app.objects;
    for (QJsonObject &object : objects) {
        if (podOf(object).isEmpty())
            continue;
        if (defaults.contains(kube::annotationOf(podOf(object), kube::composepod::kOptions)))
            kube::setEntry(
                object, "spec.template.metadata.annotations", kube::composepod::kOptions,
                QJsonValue::Undefined);
        const auto old = std::ranges::find(last.objects, nameOf(object), nameOf);
        if (old == last.objects.end() || podOf(*old) != podOf(object))
            return {};
    }
    if (std::exchange(app.objects, objects) == objects)
        return {};
    return {"The pods of an earlier release keep running as they are. The next change to a service "
            "replaces them all"};
}

/// chooseUpdateOrders() starts from them.
void inheritHandovers(Application &app, const Application &last)
{
    if (app.source != u"compose" && app.source != u"form")
        return;
    for (const QJsonObject &old : last.objects) {
        const auto handover = kube::handoverOf(old);
        if (!handover)
            continue;
        if (const auto own = std::ranges::find(app.objects, nameOf(old), nameOf);
            own != app.objects.end())
            kube::setEntry(
                *own, "metadata.annotations", kube::kHandoverAnnotation, handover->encode());
    }
}

/// `compose up --force-recreate` applies a stamp, which the next apply would remove.
void keepRestartStamp(QJsonObject &object, const QJsonObject &stored)
{
    const QString key = QStringLiteral("kubectl.kubernetes.io/restartedAt");
    const QString stamp = kube::annotationOf(podOf(stored), key);
    if (!stamp.isEmpty() &&
        !kube::composepod::serviceOf(kube::objectAt(object, "spec.template")).isEmpty())
        kube::setEntry(object, "spec.template.metadata.annotations", key, stamp);
}

/// A confined user cannot read kube-system, and gets the choice with the namespace's deployments.
Task<bool> hasDefault(Client client, Application app, kube::SwitchName name, const char *field)
{
    auto reading = client.get(kube::resourceOf(kube::Kind::Namespace), {}, "kube-system");
    auto found = co_await reading;
    if (found)
        co_return kube::isAdopted(*found, name);
    if (hasReason(found.error(), "Forbidden")) {
        const kubeclient::Request request{
            "GET", QString(kDeploymentsPath) + u'/' + app.ns + u'/' + app.name};
        const auto response = co_await client.send(request);
        found = response.map([](const auto &sent) { return sent.object; });
    }
    if (!found && !QList{403, 404, 405}.contains(kube::httpCodeOf(found.error())))
        co_return fail(found.error());
    co_return found &&kube::boolAt(*found, field);
}

/// Reads only what matters to this application.
Task<UpdateFacts> readUpdateFacts(Client client, Application app)
{
    UpdateFacts facts;
    const auto isRoute = [](const QJsonObject &each) {
        return stringAt(each, "kind") == u"Ingress";
    };
    if (std::ranges::any_of(app.objects, isRoute)) {
        auto asking = hasDefault(client, app, "seamless-updates", "seamlessUpdates");
        QD_CO_TRY_ASSIGN(isAdopted, co_await asking);
        facts.isAdopted = *isAdopted;
    }
    const auto asks = [](const QJsonObject &each) {
        return !kube::annotationOf(each, kUpdateOrderAnnotation).isEmpty();
    };
    if (std::ranges::any_of(app.objects, asks)) {
        const auto claims = co_await ownedObjects(client, app, claimResource()); // for a warning
        for (const QJsonObject &claim : claims.value_or(QList<QJsonObject>()))
            facts.claims += stringAt(claim, "metadata.name");
    }
    co_return facts;
}

Task<Change> planObject(Survey *cluster, Plan &plan, QJsonObject object)
{
    const Application &app = plan.application;
    const QString kind = stringAt(object, "kind");
    const bool wasApplied = cluster->applied.value(identityOf(object)) == object;
    QD_CO_TRY_ASSIGN(stored, co_await cluster->lookUp(object, app.name));
    const bool exists = !stored->isEmpty();
    keepPins(object, *stored, app.images);
    keepRestartStamp(object, *stored);
    Change change{exists ? Change::Update : Change::Create, object, *stored, object};
    if (const QString owner = ownerOf(*stored); exists && kind != u"Namespace") {
        if (owner.isEmpty())
            plan.warnings += nameOf(object) + " already exists, and becomes part of " + app.name;
        else if (kube::annotationOf(*stored, kOwnerAnnotation) != ownerOf(object))
            co_return fail(code::conflict, "It belongs to the application or release " + owner);
    }
    for (const Change &other : std::as_const(plan.changes)) {
        if (isWrite(other) && stringAt(other.object, "spec.names.kind") == kind) {
            plan.warnings += nameOf(object) + " is not validated, because its kind " +
                             (other.action == Change::Create ? "is new" : "changes");
            co_return change;
        }
    }
    if (wasApplied && covers(*stored, object) && statusOf(*stored).state != Status::Failed)
        co_return Change{Change::Unchanged, object, *stored, *stored};
    const QString ns = kube::valueAt(object, "metadata.namespace").toString(app.ns);
    if (!exists && creates(plan, u"Namespace", "metadata.name", ns)) {
        kube::setAt(object, "metadata.namespace", "default"); // a dry run needs an existing one
        const auto trial = co_await cluster->write(Target::Create, object, true);
        if (trial)
            co_return change;
        if (hasReason(trial.error(), "Forbidden") || hasReason(trial.error(), "NotFound"))
            plan.warnings += nameOf(object) + " is not validated, because its namespace is new";
        else if (!hasReason(trial.error(), "AlreadyExists"))
            co_return fail(trial.error());
        co_return change;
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
    const auto trial = co_await cluster->write(Target::Apply, object, true);
    if (exists && (kind == u"Job" || kind == u"Pod") &&
        (trial ? statusOf(*stored).state == Status::Failed : hasReason(trial.error(), "Invalid"))) {
        const auto fresh = co_await cluster->write(Target::Create, object, true);
        if (!fresh && !hasReason(fresh.error(), "AlreadyExists"))
            co_return fail(fresh.error());
        change.action = Change::Replace;
        co_return change;
    }
    QD_CO_TRY(trial);
    if (exists) {
        change.after = *trial;
        const bool isSame = desiredPart(*stored) == desiredPart(change.after);
        change.action = isSame ? Change::Unchanged : Change::Update;
    }
    co_return change;
}

/// A confined user may not take a fixed port of the nodes, but may have one assigned. A port that
/// an admin has published is never moved.
Task<Change> planWithPermittedPorts(Survey *cluster, Plan *plan, QJsonObject *object)
{
    auto change = co_await planObject(cluster, *plan, *object);
    const QString source = plan->application.source;
    if (change || (source != u"compose" && source != u"form") ||
        !change.error().text().contains("services/externalips"))
        co_return change;
    QD_CO_TRY_ASSIGN(stored, co_await cluster->find(*object));
    if (stringAt(*stored, "spec.type") == u"LoadBalancer")
        co_return change;
    kube::setAt(*object, "spec.type", "NodePort");
    plan->warnings += nameOf(*object) + " gets ports from 30000 to 32767 instead, because you may "
                                        "not publish other ports on the nodes";
    co_return co_await planObject(cluster, *plan, *object);
}

/// A new Compose service would start on the image volumes that another project's service of the
/// same name has left in the namespace.
Task<> checkImageVolumes(Client client, Plan plan)
{
    const Application &app = plan.application;
    QStringList prefixes;
    for (const Change &change : std::as_const(plan.changes)) {
        const QJsonObject pod = podOf(change.object);
        if (change.action == Change::Create && !kube::composepod::serviceOf(pod).isEmpty())
            prefixes += kube::composepod::ownClaimPrefix(pod);
    }
    if (prefixes.isEmpty())
        co_return {};
    auto listing = client.list(claimResource(), {.ns = app.ns});
    const auto claims = co_await listing;
    if (!claims &&
        hasReason(claims.error(), "Forbidden")) // a project without volumes needs no such right
        co_return {};
    QD_CO_TRY(claims);
    for (const QJsonObject &claim : claims->items) {
        const QString name = stringAt(claim, "metadata.name");
        const QString owner = ownerOf(claim);
        if (prefixes.contains(name.left(name.lastIndexOf(u'-') + 1)) && !owner.isEmpty() &&
            owner != app.ns + u'/' + app.name)
            co_return fail(
                code::conflict, "The volume " + name + " belongs to the application " + owner +
                                    "; rename the service, or choose another namespace");
    }
    co_return {};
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
        if (!kube::sharing::holderOf(change.object).isEmpty())
            continue; // a link has no data to keep
        if (const QString users = kube::annotationOf(change.object, kube::sharing::kWith);
            !users.isEmpty() && change.action == Change::Delete) {
            change.action = Change::Keep;
            plan.warnings += nameOf(change.object) + " is kept, because it is shared with " + users;
        }
        const QString name = stringAt(change.object, "metadata.name");
        const bool isExternal = removal.externalClaims.contains(name);
        if (stringAt(change.object, "kind") == claimResource().kindName &&
            (isExternal || removal.keptClaims.contains(name))) {
            change.action = Change::Keep;
            change.disowns = isExternal && !ownerOf(change.object).isEmpty();
        }
    }
}

/// Another application of the namespace mounts a claim directly, so no link protects it.
Task<> keepMountedClaims(Client client, Plan *plan)
{
    const Application &app = plan->application;
    const kubeclient::Query query{app.ns};
    kube::StringMap users; // by nameOf() the claim
    for (const kube::Kind kind : {kube::Kind::Deployment, kube::Kind::Job}) {
        const auto listed = co_await client.list(kube::resourceOf(kind), query);
        if (!listed && hasReason(listed.error(), "Forbidden"))
            continue;
        QD_CO_TRY(listed);
        for (const QJsonObject &workload : listed->items) {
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
        return stringAt(change.object, "kind") == claimResource().kindName;
    });
    for (Change &change : plan.changes) {
        if (hasClaims && stringAt(change.object, "kind") == u"Secret" &&
            !ownerOf(change.object).isEmpty())
            change.action = Change::Keep;
    }
}

} // namespace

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

Task<bool> hasIsolation(Client client, QString ns, QString name)
{
    return hasDefault(
        std::move(client), {std::move(ns), std::move(name)}, "network-isolation", "isolation");
}

Task<Plan>
plan(Client client, Application application, std::function<bool(const Change &)> isSkipped)
{
    QD_CO_TRY(prepare(application));
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, application));
    const QStringList postponed = postponeRestarts(application, history->value(0).application);
    auto reading = readUpdateFacts(client, application);
    QD_CO_TRY_ASSIGN(facts, co_await reading);
    inheritHandovers(application, history->value(0).application);
    QD_CO_TRY_ASSIGN(shortfalls, chooseUpdateOrders(application, *facts));
    Plan result{application, {}, postponed + *shortfalls, history->value(0).number};
    Survey cluster(client, application.ns);
    if (history->isEmpty()) {
        QD_CO_TRY_ASSIGN(kept, co_await keptSecrets(client, application));
        result.warnings += replacedSecretWarnings(*kept, application.objects);
    } else {
        const Application &last = history->first().application;
        result.replaces =
            QStringLiteral("This replaces the existing application %1/%2 (%3, revision %4)")
                .arg(last.ns, last.name, last.source)
                .arg(result.baseRevision);
        if (last.source != application.source)
            result.warnings += result.replaces;
        const auto known = co_await deployments(client, last.ns, last.name); // it only saves work
        const Deployment run = known.value_or(QList<Deployment>()).value(0);
        for (const QJsonObject &object : last.objects) {
            if (run.hasSucceeded() && !run.isPartial && run.revision == result.baseRevision)
                cluster.applied.insert(identityOf(object), object);
        }
    }
    QJsonObject home{{"apiVersion", "v1"}, {"kind", "Namespace"}};
    kube::setAt(home, "metadata.name", application.ns);
    const auto stored = co_await cluster.find(home); // may be forbidden
    if (stored && stored->isEmpty() &&
        std::ranges::count(application.objects, nameOf(home), nameOf) == 0)
        result.changes.append({Change::Create, home, {}, home});
    for (QJsonObject &object : result.application.objects) {
        QD_CO_TRY(co_await checkReplication(client, object));
        const auto change = co_await planWithPermittedPorts(&cluster, &result, &object);
        result.warnings += std::exchange(cluster.warnings, {});
        if (!change)
            co_return fail(change.error().during(nameOf(object)));
        result.changes.append(*change);
        for (const QJsonObject &entry : kube::objectsAt(object, "spec.ports")) {
            const int port = entry["port"].toInt();
            if (stringAt(object, "spec.type") == u"LoadBalancer" && (port == 80 || port == 443))
                result.warnings += nameOf(object) + " takes port " + QString::number(port) +
                                   " from every domain that is served at the nodes' addresses";
            if (stringAt(object, "spec.type") == u"LoadBalancer" &&
                QList{25, 465, 587}.contains(port))
                result.warnings += nameOf(object) + ": on port " + QString::number(port) +
                                   ", clients that use IPv6 or another node appear with a private "
                                   "address. Do not let the mail server relay for such addresses";
        }
    }
    QD_CO_TRY(co_await checkImageVolumes(client, result));
    QD_CO_TRY(co_await planPruning(client, result, *history, false));
    keepClaims(result, {.externalClaims = externalClaimsOf(application.objects)});
    if (isSkipped)
        result.changes.removeIf(isSkipped);
    QD_CO_TRY(co_await checkPodsAreAdmitted(&cluster, result));
    QD_CO_TRY_ASSIGN(conflicts, co_await checkPortsAreFree(&cluster, result));
    result.portConflicts = *conflicts;
    result.warnings += *conflicts;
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
    const kube::Resource &mapType = kube::resourceOf(kube::Kind::ConfigMap);
    QD_CO_TRY_ASSIGN(maps, co_await ownedObjects(client, application, mapType));
    if (history->isEmpty() && application.source == u"compose") { // only `run` has been used
        const kube::Resource &type = kube::resourceOf(kube::Kind::NetworkPolicy);
        const auto policies = co_await ownedObjects(client, application, type); // may be forbidden
        further += policies.value_or(QList<QJsonObject>());
    }
    further += *claims + *secrets + *maps;    // kept by an earlier removal, or in no revision
    for (const Revision &revision : *history) // last, so that a failed removal can be repeated
        further.append(revision.record);
    for (const QJsonObject &object : std::as_const(further))
        addRemoval(result, object, removal.deletesVolumes);
    removal.externalClaims += externalClaimsOf(history->value(0).application.objects);
    keepClaims(result, removal);
    if (removal.deletesVolumes)
        QD_CO_TRY(co_await keepMountedClaims(client, &result));
    else
        keepSecretsWithClaims(result);
    co_return result;
}

} // namespace qd::deploy
