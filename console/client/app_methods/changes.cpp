// SPDX-License-Identifier: GPL-3.0-or-later
// The operations that deploy a new revision.
#include "console/client/app_methods/target.h"
#include "console/client/app_sources/pipeline.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/settings.h"

namespace qd::applications {

using namespace kube;
using definition::Draft;

namespace {

/// Keeps the replicas and images that run now, except for the settings with these IDs.
void keepRunningValues(Draft &draft, const Group &group, const QStringList &changed = {})
{
    draft.adjust = [live = group.objects + group.shared, changed](Objects &objects) {
        for (QJsonObject &object : objects) {
            const QJsonObject running = twinIn(live, object);
            const auto changes = [&](QLatin1String field) {
                return changed.contains(definition::Override{serviceNameOf(object), field}.id());
            };
            if (!changes(definition::field::kReplicas) || isStopped(running))
                keepReplicas(object, running, live);
            if (!changes(definition::field::kImage) && !podTemplateOf(running).isEmpty())
                setImage(object, stringAt(mainContainerOf(running), "image"));
        }
    };
}

Task<Draft> editable(const Target *target)
{
    const QString &source = target->group.source;
    QD_CO_TRY(
        require(source != u"helm", "Helm manages " + target->key() + "; edit its values instead"));
    QD_CO_TRY(require(
        !source.isEmpty(), "Another tool has deployed " + target->key() +
                               "; change it there, or deploy its manifests here"));
    auto draft = co_await definition::open(target->client, target->ns, target->name);
    QD_CO_TRY(draft);
    QD_CO_TRY(require(draft->last.number > 0, target->key() + " has no revision; deploy it again"));
    keepRunningValues(*draft, target->group);
    co_return draft;
}

/// Converts the stored Compose files again, with the images that were built for them.
Task<Draft> withStoredFiles(const Target *target, Draft draft)
{
    QD_CO_TRY_ASSIGN(input, definition::storedInput(draft.definition.source));
    auto converted = co_await definition::withCompose(target->client, draft, *input);
    QD_CO_TRY(converted);
    // A variable may name the image or the replicas, so only what is stopped stays as it is.
    converted->adjust = [live = target->group.objects](Objects &objects) {
        for (QJsonObject &object : objects) {
            if (const QJsonObject running = twinIn(live, object); isStopped(running))
                keepReplicas(object, running, live);
        }
    };
    co_return co_await definition::withBuiltImages(target->session, *converted);
}

/// The application that the request names as `client`, with the labels of its pods.
Task<definition::Connection> findClient(const Target *target, QString name)
{
    Target other{*target, target->client, {name}};
    other.name = name.section(u'/', -1);
    other.ns = name.contains(u'/') ? name.section(u'/', 0, -2) : QString();
    QD_CO_TRY(require(isDnsLabel(other.ns) || name == other.name, "Invalid namespace in " + name));
    if (name == isolation::kEveryClient || name.endsWith(u"/*"))
        co_return definition::Connection{name, {}, QList<StringMap>(1)};
    QD_CO_TRY(co_await findApplication(&other));
    QD_CO_TRY(require(other.key() != target->key(), "Name two different applications"));
    definition::Connection connection{other.key()};
    QD_CO_TRY_ASSIGN(workloads, other.services());
    for (const QJsonObject &workload : *workloads) {
        StringMap labels = stringMapAt(podTemplateOf(workload), "metadata.labels");
        if (labels.value(deploy::kInstanceLabel) == other.name) // also of its future services
            labels = {{deploy::kInstanceLabel, other.name}};
        else if (!objectAt(workload, "spec.selector.matchLabels").isEmpty())
            labels = stringMapAt(workload, "spec.selector.matchLabels");
        QD_CO_TRY(require(
            !labels.isEmpty(), "The pods of " + deploy::nameOf(workload) +
                                   " have no labels; connect " + other.ns + "/*"));
        if (!connection.pods.contains(labels))
            connection.pods += labels;
    }
    co_return connection;
}

Response deployRevision(Target *target, Draft draft, deploy::Options options)
{
    QD_CO_TRY(require(
        draft.last.number == target->group.revision,
        target->name + " was deployed meanwhile; try again"));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(target->client, draft));
    for (const definition::Domain &domain : std::as_const(draft.definition.settings.domains)) {
        const QString taken = proposal->plan.takenHosts.value(domain.host);
        if (!taken.isEmpty() && !draft.stored.settings.domains.contains(domain))
            co_return fail(code::conflict, taken + "; remove it there first");
    }
    if (draft.definition.settings.domains != draft.stored.settings.domains)
        target->warnings +=
            target->orWarn(co_await definition::domainWarnings(target->session, *proposal));
    QD_CO_TRY_ASSIGN(deployment, co_await carryOut(target, *proposal, options));
    co_return replyOf(*target, *deployment);
}

} // namespace

Response setVariables(Target *target, EnvRequest request)
{
    auto draft = co_await editable(target);
    QD_CO_TRY(draft);
    QD_CO_TRY_ASSIGN(service, target->onlyService());
    const StringMap hidden = request.secrets;
    const StringMap plain = request.set;
    const QStringList unset = request.unset;
    const QStringList names = hidden.keys() + plain.keys() + unset;
    QD_CO_TRY(require(!names.isEmpty(), "Name a variable to set or unset"));
    for (const QString &name : names) {
        QD_CO_TRY(require(names.count(name) == 1, name + " is named twice"));
        definition::Override change{
            serviceNameOf(*service), definition::field::kEnv, {}, name, hidden.contains(name)};
        if (!unset.contains(name))
            change.value = hidden.value(name, plain.value(name));
        QD_CO_TRY(definition::setValue(draft->definition, change));
    }
    draft->note = "Variables of " + serviceNameOf(*service);
    const deploy::Options options;
    co_return co_await deployRevision(target, *draft, options);
}

Response setDomain(Target *target, DomainRequest request)
{
    auto draft = co_await editable(target);
    QD_CO_TRY(draft);
    const definition::Domain domain{request.host.toLower(), request.service, request.options};
    if (request.remove)
        QD_CO_TRY(definition::removeDomain(draft->definition, domain.host));
    else
        definition::setDomain(draft->definition, domain);
    draft->note = "Domain " + domain.host;
    const deploy::Options options;
    co_return co_await deployRevision(target, *draft, options);
}

Response connectClient(Target *target, ConnectRequest request)
{
    const QString source = target->group.source;
    QD_CO_TRY(require(
        matchesWhole(source, "compose|form"),
        target->key() + " is not isolated, because it is not from Compose or the form"));
    auto draft = co_await editable(target);
    QD_CO_TRY(draft);
    QD_CO_TRY_ASSIGN(services, target->services());
    auto added = co_await findClient(target, request.client);
    QD_CO_TRY(added);
    if (!request.service.isEmpty() && source == u"compose")
        added->service = networkOwnerOf(services->first());
    QList<definition::Connection> &connections = draft->definition.settings.connections;
    const auto old = std::ranges::find(connections, added->id(), &definition::Connection::id);
    (old == connections.end() ? connections.emplace_back() : *old) = *added;
    draft->note = "Connection of " + added->client;
    const deploy::Options options;
    co_return co_await deployRevision(target, *draft, options);
}

Response resetSettings(Target *target, ResetRequest request)
{
    auto draft = co_await editable(target);
    QD_CO_TRY(draft);
    const QStringList ids = request.settings;
    QD_CO_TRY(require(!ids.isEmpty(), "Name a setting to remove"));
    for (const QString &id : ids)
        QD_CO_TRY(definition::removeSetting(draft->definition.settings, id));
    keepRunningValues(*draft, target->group, ids);
    if (draft->definition.settings.variables != draft->stored.settings.variables)
        draft = co_await withStoredFiles(target, *draft);
    QD_CO_TRY(draft);
    draft->note = "Reset of " + ids.join(", ");
    const deploy::Options options;
    co_return co_await deployRevision(target, *draft, options);
}

Task<> recordReplicas(Target *target, QString service, qint64 replicas)
{
    if (replicas == 0 || target->group.revision == 0 || target->group.source == u"helm")
        co_return {};
    auto draft = co_await definition::open(target->client, target->ns, target->name);
    QD_CO_TRY(draft);
    const auto recorded =
        co_await definition::recordReplicas(target->client, *draft, service, replicas);
    if (!recorded)
        target->warnings += "The next deployment will undo this. " + recorded.error().text();
    co_return {};
}

Response update(Target *target, UpdateRequest request)
{
    auto draft = co_await editable(target);
    QD_CO_TRY(draft);
    QD_CO_TRY_ASSIGN(services, target->services());
    deploy::Options options{.pullsNewest = true, .backsUp = request.backup};
    options.restoresData = request.restore;
    options.upgradesDatabase = request.upgrade;
    options.keepsMajor = request.keepMajor;
    std::ranges::transform(*services, std::back_inserter(options.pullsOnly), deploy::nameOf);
    // A rollback leaves a finished Job missing. It returns with this update, and so with its
    // images.
    for (const QJsonObject &each : std::as_const(draft->definition.objects)) {
        if (!podTemplateOf(each).isEmpty() && twinIn(target->group.objects, each).isEmpty())
            options.pullsOnly += deploy::nameOf(each);
    }
    draft->note = deploy::kUpdateNote;
    if (const QString image = request.image; !image.isEmpty()) {
        QD_CO_TRY_ASSIGN(service, target->onlyService());
        const definition::Override change{
            serviceNameOf(*service), definition::field::kImage, image};
        QD_CO_TRY(definition::setValue(draft->definition, change));
        keepRunningValues(*draft, target->group, QStringList(change.id()));
    }
    QD_CO_TRY_ASSIGN(reply, co_await deployRevision(target, *draft, options));
    if (target->group.hasNewerImage) // the tag may have moved only for another architecture
        target->orWarn(co_await checkImages(target, NamedRequest()));
    co_return reply;
}

} // namespace qd::applications
