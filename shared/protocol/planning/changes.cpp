// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/restricted_ports.h"
#include "shared/protocol/planning/planner.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/application/earlier_choices.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/docker_access.h"
#include "shared/protocol/planning/history.h"
#include "shared/protocol/planning/passwords.h"
#include "shared/protocol/planning/startable.h"
#include "shared/protocol/planning/update_order.h"

#include <QSet>

namespace qd::deploy {
namespace {

using kube::hasReason;
using kube::stringAt;

/// Puts an object after the kinds that it may need.
qsizetype applyRank(const QJsonObject &object)
{
    static const QString kinds = "Namespace CustomResourceDefinition ServiceAccount ClusterRole "
                                 "Role Secret ConfigMap PersistentVolumeClaim RoleBinding Service";
    static const QStringList first = kinds.split(u' ');
    // A restriction closes its published ports before a pod serves them.
    const QString kind = stringAt(object, "kind");
    const bool restricts = kind == u"Ingress" && !kube::restrictionsOf(object).isEmpty();
    return std::ranges::find(first, restricts ? first.last() : kind) - first.begin();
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

/// Another Kubernetes accepts any value of the annotation. It would ignore it, and keep one copy.
Task<> checkReplication(Target *cluster, QJsonObject claim)
{
    const QString mark = QStringLiteral("quarterdeck/replicated");
    if (stringAt(claim, "kind") != u"PersistentVolumeClaim" ||
        kube::annotationOf(claim, mark) != u"true")
        co_return {};
    claim["metadata"] =
        QJsonObject{{"generateName", "probe-"}, {"annotations", QJsonObject{{mark, "probe"}}}};
    kube::setAt(claim, "metadata.namespace", "default");
    const auto accepted = co_await cluster->write(Target::Create, claim, true);
    cluster->warnings.clear();
    if (accepted)
        co_return fail(code::unsupported, "Only a cluster of Quarterdeck can replicate volumes");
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
struct Survey {
    Target &target;

    Task<QJsonObject> lookUp(QJsonObject manifest, QString application)
    {
        const QString group = stringAt(manifest, "apiVersion") + u' ' + stringAt(manifest, "kind") +
                              u' ' + target.namespaceOf(manifest) + u' ';
        if (!listed.contains(group)) {
            listed.insert(group, {});
            const auto items = co_await target.list(manifest, kInstanceLabel + u'=' + application);
            for (const QJsonObject &item : items.value_or(QList<QJsonObject>())) // else find()
                listed.insert(group + stringAt(item, "metadata.name"), item);
        }
        if (const auto item = listed.value(group + stringAt(manifest, "metadata.name"));
            !item.isEmpty())
            co_return item;
        co_return co_await target.find(manifest);
    }

    QHash<QString, QJsonObject> listed = {};
    QHash<QString, QJsonObject> applied =
        {};                    ///< the manifests of a revision that was applied whole
    kube::StringMap pins = {}; ///< those that the deployment will give its pods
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
        kube::setEntry(object, templateAnnotationsPath(object), kube::kImageHoldAnnotation, held);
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

/// A workload that was created stopped has applied its mark, which the next apply would remove.
void keepStopMark(QJsonObject &object, const QJsonObject &stored)
{
    QJsonObject marked = object;
    applications::setStoppedReplicas(marked, applications::stoppedReplicasOf(stored));
    if (applications::isStopped(stored) && applications::isStopped(marked))
        object = marked;
}

/// Only a warning about a requested update order needs them.
Task<QStringList> readClaimNames(Target *cluster, Application app)
{
    const auto asks = [](const QJsonObject &each) {
        return !kube::annotationOf(each, kube::kUpdateOrderAnnotation).isEmpty();
    };
    QStringList names;
    if (std::ranges::any_of(app.objects, asks)) {
        const auto claims = co_await ownedObjects(cluster, app, kClaimKind);
        for (const QJsonObject &claim : claims.value_or(QList<QJsonObject>()))
            names += stringAt(claim, "metadata.name");
    }
    co_return names;
}

Task<Change> planObject(Survey *cluster, Plan *plan, QJsonObject object)
{
    const Application &app = plan->application;
    const QString kind = stringAt(object, "kind");
    const bool wasApplied = cluster->applied.value(identityOf(object)) == object;
    QD_CO_TRY_ASSIGN(stored, co_await cluster->lookUp(object, app.name));
    const bool exists = !stored->isEmpty();
    keepPins(object, *stored, cluster->pins);
    keepRestartStamp(object, *stored);
    keepStopMark(object, *stored);
    keepWithheld(object, *stored, app);
    definition::keepPublishedAddresses(object, *stored);
    definition::clearLackedRules(object, *stored, app.objects);
    Change change{exists ? Change::Update : Change::Create, object, *stored, object};
    if (const QString owner = ownerOf(*stored); exists && kind != u"Namespace") {
        if (owner.isEmpty())
            plan->warnings += nameOf(object) + " already exists, and becomes part of " + app.name;
        else if (kube::annotationOf(*stored, kOwnerAnnotation) != ownerOf(object))
            co_return fail(code::conflict, "It belongs to the application or release " + owner);
    }
    for (const Change &other : std::as_const(plan->changes)) {
        if (isWrite(other) && stringAt(other.object, "spec.names.kind") == kind) {
            plan->warnings += nameOf(object) + " is not validated, because its kind " +
                              (other.action == Change::Create ? "is new" : "changes");
            co_return change;
        }
    }
    if (wasApplied && covers(*stored, object) && statusOf(*stored).state != Status::Failed)
        co_return Change{Change::Unchanged, object, *stored, *stored};
    const QString ns = kube::valueAt(object, "metadata.namespace").toString(app.ns);
    if (!exists && creates(*plan, u"Namespace", "metadata.name", ns)) {
        kube::setAt(object, "metadata.namespace", "default"); // a dry run needs an existing one
        const auto trial = co_await cluster->target.write(Target::Create, object, true);
        if (trial)
            co_return change;
        if (hasReason(trial.error(), "Forbidden") || hasReason(trial.error(), "NotFound"))
            plan->warnings += nameOf(object) + " is not validated, because its namespace is new";
        else if (!hasReason(trial.error(), "AlreadyExists"))
            co_return fail(trial.error());
        co_return change;
    }
    // A claim cannot shrink, and health advises to enlarge one, which no Compose file records.
    constexpr std::string_view size = "spec.resources.requests.storage";
    if (kind == kClaimKind && kube::unitsOf(kube::valueAt(change.before, size)) >
                                  kube::unitsOf(kube::valueAt(object, size))) {
        kube::setAt(object, size, kube::valueAt(change.before, size));
        change.object = object;
        if (app.source != u"compose")
            plan->warnings += nameOf(object) + " keeps its larger size, " + stringAt(object, size);
    }
    const auto trial = co_await cluster->target.write(Target::Apply, object, true);
    if (exists && (kind == u"Job" || kind == u"Pod") &&
        (trial ? statusOf(*stored).state == Status::Failed : hasReason(trial.error(), "Invalid"))) {
        const auto fresh = co_await cluster->target.write(Target::Create, object, true);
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
    auto change = co_await planObject(cluster, plan, *object);
    const QString source = plan->application.source;
    if (change || (source != u"compose" && source != u"form") ||
        !change.error().text().contains("services/externalips"))
        co_return change;
    QD_CO_TRY_ASSIGN(stored, co_await cluster->target.find(*object));
    if (stringAt(*stored, "spec.type") == u"LoadBalancer")
        co_return change;
    kube::setAt(*object, "spec.type", "NodePort");
    plan->warnings += nameOf(*object) + " gets ports from 30000 to 32767 instead, because you may "
                                        "not publish other ports on the nodes";
    co_return co_await planObject(cluster, plan, *object);
}

/// A new Compose service would start on the image volumes that another project's service of the
/// same name has left in the namespace.
Task<> checkImageVolumes(Target *cluster, Plan plan)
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
    const auto claims = co_await cluster->listAll(referenceTo(kClaimKind, app.ns));
    if (!claims &&
        hasReason(claims.error(), "Forbidden")) // a project without volumes needs no such right
        co_return {};
    QD_CO_TRY(claims);
    for (const QJsonObject &claim : *claims) {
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

QStringList portWarnings(const QJsonObject &object)
{
    QStringList warnings;
    for (const QJsonObject &entry : kube::objectsAt(object, "spec.ports")) {
        const int port = entry["port"].toInt();
        if (stringAt(object, "spec.type") == u"LoadBalancer" && (port == 80 || port == 443))
            warnings += nameOf(object) + " takes port " + QString::number(port) +
                        " from every domain that is served at the nodes' addresses";
    }
    return warnings;
}

/// What the last deployment has left for this one: pulled images, and objects that need no dry run.
Task<> readLastRun(Survey *survey, Application app, Revision last)
{
    const auto status = co_await readStatus(&survey->target, app); // a deployment reports errors
    const QJsonObject known = status.value_or(QJsonObject());
    survey->pins = kube::stringMapAt(known, "pulled");
    survey->pins.insert(app.images);
    const Deployment run =
        definition::fromJson<Deployment>(kube::objectsAt(known, "items").value(0))
            .value_or(Deployment());
    if (run.hasSucceeded() && !run.isPartial && run.revision == last.number) {
        for (const QJsonObject &object : std::as_const(last.application.objects))
            survey->applied.insert(identityOf(object), object);
    }
    co_return {};
}

} // namespace

void planStoppedJobs(Plan &plan, bool isSettingsChange)
{
    using applications::isStopped;
    const bool starts =
        !isSettingsChange || std::ranges::any_of(plan.changes, [](const Change &each) {
            return each.action == Change::Update && isStopped(each.before) &&
                   !isStopped(each.after);
        });
    for (Change &change : plan.changes) {
        if (change.action >= Change::Delete || stringAt(change.object, "kind") != u"Job" ||
            !isStopped(change.before))
            continue;
        if (starts)
            change.action = Change::Replace;
        else if (change.action == Change::Replace)
            change.after = change.object = applications::asStopped(change.object);
    }
}

Task<Plan> planChanges(Target *cluster, Application application, ChangeFilter isSkipped)
{
    QD_CO_TRY(prepare(application));
    QD_CO_TRY_ASSIGN(history, co_await readRevisions(cluster, application));
    const Revision last = history->value(0);
    const QStringList postponed = postponeRestarts(application, last.application);
    QD_CO_TRY_ASSIGN(claims, co_await readClaimNames(cluster, application));
    inheritHandovers(application, last.application);
    QD_CO_TRY_ASSIGN(shortfalls, chooseUpdateOrders(application, *claims));
    Plan result{application, {}, postponed + *shortfalls, last.number};

    Survey survey{*cluster};
    if (history->isEmpty()) {
        QD_CO_TRY_ASSIGN(kept, co_await keptSecrets(cluster, application));
        result.warnings += replacedSecretWarnings(*kept, application.objects);
        survey.pins = application.images;
    } else {
        result.replaces =
            QStringLiteral("This replaces the existing application %1/%2 (%3, revision %4)")
                .arg(application.ns, application.name, last.application.source)
                .arg(last.number);
        if (last.application.source != application.source)
            result.warnings += result.replaces;
        QD_CO_TRY(co_await readLastRun(&survey, application, last));
    }

    QJsonObject home{{"apiVersion", "v1"}, {"kind", "Namespace"}};
    kube::setAt(home, "metadata.name", application.ns);
    const auto stored = co_await cluster->find(home); // may be forbidden
    if (stored && stored->isEmpty() &&
        std::ranges::count(application.objects, nameOf(home), nameOf) == 0)
        result.changes.append({Change::Create, home, {}, home});
    for (QJsonObject &object : result.application.objects) {
        QD_CO_TRY(co_await checkReplication(cluster, object));
        const auto change = co_await planWithPermittedPorts(&survey, &result, &object);
        result.warnings += std::exchange(cluster->warnings, {});
        if (!change)
            co_return fail(change.error().during(nameOf(object)));
        result.changes.append(*change);
        result.warnings += portWarnings(object);
    }
    QD_CO_TRY(co_await checkImageVolumes(cluster, result));
    QD_CO_TRY(co_await planPruning(cluster, &result, *history));
    if (isSkipped)
        result.changes.removeIf(isSkipped);

    QD_CO_TRY(co_await checkNodesKnowSettings(cluster, result));
    QD_CO_TRY(co_await checkPodsAreAdmitted(cluster, result));
    QD_CO_TRY(co_await describeDockerAccess(cluster, &result));
    QD_CO_TRY(co_await checkPortsAreFree(cluster, result));
    QD_CO_TRY_ASSIGN(taken, co_await findTakenHosts(cluster, result));
    result.takenHosts = *taken;
    result.warnings += taken->values();
    co_return result;
}

Task<> requireOwnNamespace(Target *cluster, Plan plan, QStringList refusedKinds)
{
    const Application &app = plan.application;
    for (const Change &change : std::as_const(plan.changes)) {
        if (app.source != u"helm" && !isWrite(change))
            continue;
        const auto path = co_await cluster->collectionOf(change.object);
        if (!path && path.error().code != code::badInput)
            co_return fail(path.error());
        if (!path || !path->contains("/namespaces/" + app.ns + u'/') ||
            refusedKinds.contains(stringAt(change.object, "kind")))
            co_return fail(
                code::denied,
                "This would change " + nameOf(change.object) + "; review the plan in the console");
    }
    co_return {};
}

Task<Order> orderFor(Target *cluster, Plan plan, Options options)
{
    QD_CO_TRY_ASSIGN(history, co_await readRevisions(cluster, plan.application));
    if (history->value(0).number != plan.baseRevision)
        co_return fail(
            code::conflict, plan.application.name + " was deployed after this plan; plan again");
    Order order{plan, options, Order::Whole, history->value(0).application};
    for (const Revision &old : history->mid(kMaxRevisions - 1))
        order.expired += referenceTo(old.record);
    if (options.restoreFrom.isEmpty()) { // otherwise the passwords change with the data
        QD_CO_TRY_ASSIGN(logins, co_await changedLogins(cluster, plan, order.previous.objects));
        order.rollbackWarning = outdatedPasswordsWarning(*logins);
    }
    co_return order;
}

} // namespace qd::deploy
