// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/pipeline.h"

#include "console/client/app_orders/compose_host.h"
#include "console/client/app_orders/project_origin.h"
#include "console/client/app_orders/sources.h"
#include "console/client/app_sources/kept_record.h"
#include "console/client/app_sources/password_check.h"
#include "console/client/app_sources/relocation.h"
#include "console/client/app_transfers/selection.h"
#include "console/client/app_transfers/unfinished_adoption.h"
#include "console/client/compose/host.h"
#include "console/client/session/calls.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/methods/certificates.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/earlier_choices.h"
#include "shared/protocol/application/point.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/restrictions.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/planner.h"
#include "shared/protocol/planning/startable.h"

namespace qd::definition {

using namespace kube;
using deploy::Change;
using kubeclient::Client;

namespace {

Task<Draft> withKeptSettings(Client client, Draft draft)
{
    QD_CO_TRY_ASSIGN(revision, co_await keptRevision(client, draft.stored.ns, draft.stored.name));
    if (revision->record.isEmpty())
        co_return draft;
    QD_CO_TRY_ASSIGN(kept, definitionIn({*revision}));
    if (kept->source.kind == u"compose")
        co_return Draft{*kept, *kept, {}, revision->record};
    draft.definition.restrictions = draft.stored.restrictions = restrictionsOf(*kept).values();
    draft.kept = revision->record;
    co_return draft;
}

/// Earlier releases scaled only the live workloads.
Task<Definition> withLiveReplicas(Client client, Definition definition)
{
    const Objects objects = definition.objects;
    for (const QJsonObject &object : objects) {
        if (deploy::podOf(object).isEmpty() || !valueAt(object, "spec.replicas").isDouble() ||
            valueAt(object, "metadata.namespace").toString(definition.ns) != definition.ns)
            continue;
        const auto live = co_await client.getStored(object, definition.ns); // a plan reports errors
        const qint64 replicas = live ? applications::replicasOf(*live) : 0;
        const Override scale{
            applications::serviceNameOf(object), field::kReplicas, QString::number(replicas)};
        if (replicas > 0 && replicas != applications::replicasOf(object))
            QD_CO_TRY(setValue(definition, scale));
    }
    co_return definition;
}

/// Replaces the content of a revision. Fails if that has changed since it was read.
Task<> amend(Client client, deploy::Revision revision)
{
    QJsonObject secret = revision.record;
    secret["data"] = deploy::encodeRevision(revision.application, revision.number).value("data");
    auto replacing = client.replace(secret);
    const auto replaced = co_await replacing;
    if (!replaced)
        co_return fail(replaced.error().during("Cannot store the settings"));
    co_return {};
}

/// After a pull, the images that a project had before `down` are no longer wanted.
Task<> forgetKeptImages(Client client, deploy::Plan pulled)
{
    QD_CO_TRY(co_await notePull(client, pulled));
    auto kept = co_await keptRevision(client, pulled.application.ns, pulled.application.name);
    QD_CO_TRY(kept);
    const auto wasPulled = [&pulled](StringMap::iterator pin) {
        return std::ranges::any_of(pulled.changes, [&pin](const Change &change) {
            return pin.key().startsWith(deploy::imageKey(change.object, {}));
        });
    };
    if (kept->application.images.removeIf(wasPulled) > 0)
        QD_CO_TRY(co_await amend(client, *kept));
    co_return {};
}

/// RabbitMQ and others keep their data under the host name. The pods of an earlier release get a
/// lasting one only when they are replaced anyway.
void giveFormHostname(Draft &draft)
{
    Definition &definition = draft.definition;
    const qsizetype index = applications::indexOfWorkload(definition.objects, definition.name);
    const QJsonObject pod = deploy::podOf(definition.objects.value(index));
    const auto isUnchanged = [&pod](const QJsonObject &stored) {
        QJsonObject old = deploy::podOf(stored);
        setAt(
            old, "spec.imagePullSecrets", valueAt(pod, "spec.imagePullSecrets")); // from a setting
        return old == pod;
    };
    if (definition.source.kind == u"form" && !arrayAt(pod, "spec.volumes").isEmpty() &&
        std::ranges::none_of(draft.stored.objects, isUnchanged))
        setAt(definition.objects[index], "spec.template.spec.hostname", definition.name);
}

/// Names the settings that make the application differ from the source that is being deployed.
QList<SummaryLine> keptSettings(const Draft &draft)
{
    Settings kept = draft.definition.settings;
    kept.variables.removeIf([&draft](const Variable &each) {
        return each.setBy == setter::kShell ||
               (each.setBy != setter::kEnvFile && !draft.stored.settings.variables.contains(each));
    });
    kept.overrides.removeIf([stored = overridesById(draft.stored.settings)](const Override &each) {
        return stored.value(each.id()) != each;
    });
    QStringList ids;
    for (const SettingRow &row : rowsOf({kept.variables, kept.overrides}))
        ids += row.id;
    if (ids.isEmpty())
        return {};
    return {{QObject::tr("Settings that stay"), ids.join(", ")}};
}

/// The file still asks for the host, so its site must not vanish behind a warning.
Result<void> checkRoutesRemain(const Draft &draft, const QList<Change> &changes)
{
    const StringMap unserved = draft.project ? draft.project->unservedHosts : StringMap();
    QSet<QString> before, after;
    for (const Change &change : changes) {
        before += deploy::hostsOf(change.before);
        if (change.action != Change::Delete)
            after += deploy::hostsOf(change.object);
    }
    for (const auto &[host, why] : unserved.asKeyValueRange()) {
        if (before.contains(host) && !after.contains(host))
            return fail(
                code::badInput, host + " would no longer be served. " + why +
                                    ". To take it down, remove the router's labels");
    }
    return {};
}

/// Another Kubernetes closes no port, and going back must stay possible.
Task<QStringList> describeClosedPorts(Client client, Draft draft, QList<Change> changes)
{
    const Result<QStringList> warnings = checkBypasses(changes);
    if (warnings && warnings->isEmpty())
        co_return warnings;
    QD_CO_TRY_ASSIGN(isQuarterdeck, co_await deploy::isQuarterdeck(client));
    if (!*isQuarterdeck)
        co_return QStringList();
    if (!warnings && draft.isRollback)
        co_return QStringList(warnings.error().text());
    co_return warnings;
}

Task<bool> getsIsolation(Client client, Draft draft)
{
    if (!matchesWhole(draft.definition.source.kind, "compose|form"))
        co_return false;
    if (std::ranges::any_of(draft.last.application.objects, isolation::isMarked))
        co_return true;
    // Objects of an earlier release do not name their networks. So isolation begins only with a
    // deployment of the whole source, and not with a setting or with some of the services.
    if (draft.last.number > 0 && (draft.adjust || !draft.services.isEmpty()))
        co_return false;
    co_return co_await deploy::isQuarterdeck(client);
}

/// The objects that ran last. After a removal that has kept no record, only claims remain.
Task<Objects> formerObjects(Client client, Draft draft)
{
    if (draft.last.number > 0)
        co_return draft.last.application.objects;
    if (!draft.kept.isEmpty()) {
        QD_CO_TRY_ASSIGN(kept, deploy::decodeRevision(draft.kept));
        co_return kept->application.objects;
    }
    const deploy::Application app{draft.definition.ns, draft.definition.name};
    if (!matchesWhole(draft.definition.source.kind, "compose|form") || !isDnsLabel(app.ns))
        co_return Objects();
    auto claims = co_await deploy::ownedObjects(client, app, deploy::claimResource());
    if (!claims && hasReason(claims.error(), "Forbidden"))
        co_return Objects();
    if (claims) // no deployment clears the marks of one that the source has dropped
        claims->removeIf([&draft](const QJsonObject &claim) {
            return applications::twinIn(draft.definition.objects, claim).isEmpty();
        });
    co_return claims;
}

/// Ignoring the key would deploy what it was set to prevent.
Result<void> checkRemovedKeys(const compose::Project &project)
{
    const QString key = removedKeyIn(project.model);
    if (key.isEmpty())
        return {};
    return fail(
        code::badInput,
        "\"" + key +
            ": false\" is no longer supported. Remove it from the Compose "
            "file, and review the changes with qdctl compose up --dry-run. For objects "
            "that run on any Kubernetes, set \"x-quarterdeck-portable: true\"");
}

/// A conflict with a stored domain names the command that ends it.
Result<Rendered> renderDraft(const Draft &draft)
{
    auto rendered = render(draft.definition);
    if (rendered || !draft.project)
        return rendered;
    const Error &error = rendered.error();
    const auto &domains = draft.stored.settings.domains;
    if (std::ranges::count(domains, error.detail.value("domain"), &Domain::host) == 0)
        return rendered;
    return fail(code::badInput, error.text() + ". Change or remove it with qdctl app domain");
}

} // namespace

Task<Draft> open(Client client, QString ns, QString name)
{
    Draft draft{{ns, name}, {ns, name}};
    if (!isDnsLabel(ns) || !isDnsLabel(name)) // the plan says why
        co_return draft;
    const deploy::Application named{ns, name};
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, named));
    if (history->isEmpty())
        co_return co_await withKeptSettings(client, draft);
    auto definition = definitionIn(*history);
    if (definition && !hasDefinition(history->first().application))
        definition = co_await withLiveReplicas(client, *definition);
    QD_CO_TRY(definition);
    co_return Draft{*definition, *definition, history->first()};
}

Task<Draft> open(Client client, ComposeInput input)
{
    input.options.wantsOnlyName = true;
    const compose::Files files = input.filesFor(input.options);
    QD_CO_TRY_ASSIGN(named, compose::convert(input.options, files));
    co_return co_await open(client, named->ns, named->name);
}

Task<Draft> withCompose(Client client, Draft draft, ComposeInput input)
{
    if (draft.last.number == 0)
        QD_CO_TRY(co_await project::refuseUnfinishedAdoption(
            client, draft.definition.ns, draft.definition.name));
    QD_CO_TRY_ASSIGN(isQuarterdeck, co_await deploy::isQuarterdeck(client));
    input.options.isPortable = !*isQuarterdeck;
    QD_CO_TRY_ASSIGN(
        host, co_await deploy::composeHost(
                  client, draft.definition.ns, input.source.origin == origin::kDisk));
    input.options.host = *host;
    if (*host && !input.inPlaceNode.isEmpty()) {
        const auto asked = std::make_shared<compose::Host>(**host);
        asked->inPlaceNode = input.inPlaceNode;
        input.options.host = asked;
    }
    QD_CO_TRY(convertCompose(draft, input));
    QD_CO_TRY_ASSIGN(doubts, co_await deploy::checkOrigin(client, *draft.project));
    QD_CO_TRY(co_await checkRenamedProject(client, draft, input.options.host));
    draft.doubts = *doubts;
    QD_CO_TRY_ASSIGN(
        versioned, co_await project::withFileVersions(*draft.project, draft.stored.objects));
    draft.project = *versioned;
    co_return draft;
}

Task<Draft> withBuiltImages(session::Client &session, Draft draft)
{
    auto building = project::build(&session, *draft.project, {.dryRun = true}, {});
    QD_CO_TRY_ASSIGN(built, co_await building);
    for (const compose::Build &each : built->builds) {
        if (each.image == each.repository)
            co_return fail(
                code::badInput, each.service + " has no image; run qdctl compose build first");
    }
    draft.project = *built;
    std::ranges::transform(
        built->warnings, std::back_inserter(draft.warnings), &compose::Warning::text);
    co_return draft;
}

Task<Proposal> propose(Client client, Draft draft)
{
    if (draft.project)
        QD_CO_TRY(checkRemovedKeys(*draft.project));
    QD_CO_TRY_ASSIGN(held, settle(draft));
    QD_CO_TRY_ASSIGN(completed, co_await withReturningServices(client, draft));
    draft = *completed;
    giveFormHostname(draft);
    QD_CO_TRY_ASSIGN(former, co_await formerObjects(client, draft));
    QD_CO_TRY_ASSIGN(isolates, co_await getsIsolation(client, draft));
    if (!draft.isRollback) { // it has the settings of its point
        draft.warnings += keepStopFirst(draft.definition, *former);
        if (*isolates)
            draft.warnings += keepClients(draft.definition, *former);
    }
    const Definition &definition = draft.definition;
    auto rendered = renderDraft(draft);
    QD_CO_TRY(rendered);
    if (draft.last.number == 0) { // otherwise, the plan takes them from the live Services
        for (QJsonObject &object : rendered->objects)
            keepPublishedAddresses(object, applications::twinIn(*former, object));
    }
    if (*isolates)
        isolate(rendered->objects, definition);
    if (draft.adjust)
        draft.adjust(rendered->objects);
    const deploy::Application app{
        definition.ns, definition.name, definition.source.kind, rendered->objects, {},
        draft.note,    draft.images};
    const auto isUnselected = [&draft](const QString &service) {
        return !draft.services.isEmpty() && !service.isEmpty() && !draft.services.contains(service);
    };
    auto planning = deploy::plan(client, app, [&](const Change &change) {
        return held->contains(deploy::nameOf(change.object)) ||
               isUnselected(project::serviceOf(change.object));
    });
    auto plan = co_await planning;
    QD_CO_TRY(plan);
    if (plan->baseRevision != draft.last.number)
        co_return fail(code::conflict, app.name + " was deployed meanwhile; try again");
    QD_CO_TRY(checkRoutesRemain(draft, plan->changes));
    QD_CO_TRY(co_await checkPasswords(client, *plan, *former));
    deploy::planStoppedJobs(*plan, bool(draft.adjust));
    if (!draft.kept.isEmpty() &&
        draft.services.isEmpty()) // the revision, which comes first, takes over
        plan->changes.append({Change::Delete, draft.kept, draft.kept});
    plan->warnings += draft.warnings + rendered->warnings + storeIn(plan->application, definition);
    QD_CO_TRY_ASSIGN(closings, co_await describeClosedPorts(client, draft, plan->changes));
    plan->warnings += *closings;
    plan->warnings += lostRestrictions(plan->changes) + databases::upgradeOffers(plan->changes);
    plan->warnings += renamedSecretWarnings(
        {draft.stored, draft.last.application.objects}, {definition, app.objects});
    const QStringList consents =
        draft.project ? changesForConsent(*former, plan->changes) : QStringList();
    plan->warnings += consents;
    plan->warnings.removeDuplicates();

    Proposal proposal{*plan, summarize(plan->changes) + keptSettings(draft), definition.routes};
    proposal.routes.removeIf([&app](StringMap::iterator route) {
        return std::ranges::count(app.objects, QString("Ingress/" + *route), deploy::nameOf) == 0;
    });
    proposal.project = draft.project.value_or(compose::Project());
    proposal.project.uploads.removeIf([&](const auto &each) { return isUnselected(each.service); });
    QD_CO_TRY_ASSIGN(files, co_await project::planFiles(proposal.project, &proposal.plan));
    for (const project::FileChange &each : *files)
        proposal.summary += SummaryLine{QObject::tr("Files"), each.text, each.isLoss};
    proposal.last = draft.last;
    proposal.needsConsent = consents;
    co_return proposal;
}

Task<Proposal> proposeChart(session::Client &session, deploy::Application release)
{
    QD_CO_TRY_ASSIGN(plan, co_await deploy::planHelm(session, release));
    Proposal proposal{*plan, summarize(plan->changes)};
    QD_CO_TRY_ASSIGN(closings, checkBypasses(plan->changes));
    proposal.plan.warnings += *closings + lostRestrictions(plan->changes);
    proposal.helm = deploy::helmUpgrade(plan->application);
    co_return proposal;
}

Proposal proposeChartRollback(const deploy::Revision &revision, const deploy::Revision &newest)
{
    const QString number = QString::number(revision.number);
    deploy::Plan plan{.application = revision.application, .baseRevision = newest.number};
    plan.application.note = "Rollback to " + number;
    plan.changes = deploy::compare(newest.application.objects, plan.application.objects);
    plan.warnings = lostRestrictions(plan.changes);
    return {
        .plan = plan,
        .summary = summarize(plan.changes),
        .helm = {"rollback", plan.application.name, number}};
}

Task<QStringList> domainWarnings(session::Client &session, Proposal proposal)
{
    QStringList warnings;
    if (proposal.routes.isEmpty())
        co_return warnings;
    auto reading = fromFuture(session::call(session, api::kIngressStatus));
    const auto ingress = co_await reading;
    if (ingress && !ingress->settings.enabled)
        warnings += "The domains are not served until an admin runs qdctl ingress enable";
    auto asking = fromFuture(session::call(session, api::kCertificateGetIssuer));
    const auto issuer = co_await asking;
    if (issuer && issuer->kind == u"none")
        warnings += "The cluster has no issuer of certificates; see qdctl certificate issuer";
    co_return warnings;
}

Result<void> requireConsent(const Proposal &proposal)
{
    if (proposal.needsConsent.isEmpty())
        return {};
    return fail(
        code::conflict,
        proposal.needsConsent.join(". ") +
            ". Nothing has changed. To consent, deploy it once with qdctl compose up "
            "--accept-changes, in the console's Deploy dialog, or by a script with acceptChanges");
}

Task<deploy::Deployment> execute(Executor executor, Proposal proposal, deploy::Options options)
{
    const Client &client = executor.client;
    const deploy::Application app = proposal.plan.application;
    if (options.onlyPrepares)
        proposal.project.uploads.clear();
    else
        QD_CO_TRY(requireConsent(proposal));
    auto uploading =
        project::upload(client, proposal.project, proposal.plan, executor.transfer, &options);
    const auto plan = co_await uploading;
    if (!plan)
        co_return fail(Error(plan.error()).with("step", "upload"));
    if (proposal.helm.value(0) == u"upgrade")
        QD_CO_TRY(co_await deploy::prepareHelm(client, app));
    // A deployment records no revision for the same objects, but the definition may be new.
    deploy::Application &last = proposal.last.application;
    if (proposal.last.number > 0 && !options.onlyPrepares && last.objects == app.objects &&
        last.input != app.input) {
        last.input = app.input;
        QD_CO_TRY(co_await amend(client, proposal.last));
    }
    if (executor.starting)
        executor.starting();
    auto running = proposal.helm.isEmpty()
                       ? deploy::runDeployment(client, *plan, options, executor.observer)
                       : deploy::runHelmDeployment(
                             *executor.helm, *plan, proposal.helm, options, executor.observer);
    auto ended = co_await running;
    QD_CO_TRY(ended);
    if (options.pullsNewest && options.onlyPrepares && ended->hasSucceeded())
        QD_CO_TRY(co_await forgetKeptImages(client, *plan));
    ended->notes = plan->warnings + ended->notes;
    if (ended->backup.isEmpty()) // only files have changed
        ended->backup = options.takenBackup;
    co_return ended;
}

bool isUploadError(const Error &error)
{
    return error.detail.value("step") == u"upload";
}

Task<> recordReplicas(Client client, Draft draft, QString service, qint64 replicas)
{
    deploy::Application &app = draft.last.application;
    const qsizetype index = applications::indexOfWorkload(app.objects, service);
    // No deployment changes replicas that the source leaves out, as for an autoscaler.
    if (!valueAt(app.objects.value(index), "spec.replicas").isDouble())
        co_return {};
    QD_CO_TRY(setValue(draft.definition, {service, field::kReplicas, QString::number(replicas)}));
    setAt(app.objects[index], "spec.replicas", replicas);
    storeIn(app, draft.definition);
    co_return co_await amend(client, draft.last);
}

} // namespace qd::definition
