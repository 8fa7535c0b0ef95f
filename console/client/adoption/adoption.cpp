// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/adoption/adoption.h"

#include "console/client/adoption/images.h"
#include "console/client/app_orders/compose_host.h"
#include "console/client/compose/loader.h"
#include "console/client/session/calls.h"
#include "shared/formats/kube/status.h"
#include "shared/os/files.h"
#include "shared/os/node_calls.h"
#include "shared/protocol/api/methods/containers.h"
#include "shared/protocol/api/methods/ports.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"

#include <QDir>

namespace qd::adoption {
namespace {

using definition::Draft;

compose::Options sourceOf(const Original &original, const compose::Options &given)
{
    const auto choose = [&given](QStringList paths, const QStringList &recorded) {
        for (QString &path : paths)
            path = QDir(given.directory).absoluteFilePath(path);
        return paths.isEmpty() ? recorded : paths;
    };
    compose::Options source = given;
    source.name = original.name;
    source.directory = original.source.directory;
    source.files = choose(given.files, original.source.files);
    source.envFiles = choose(given.envFiles, original.source.envFiles);
    return source;
}

QList<definition::Override> overridesOf(const Comparison &comparison)
{
    namespace field = definition::field;
    QList<definition::Override> all;
    for (const auto &[key, extras] : comparison.services.asKeyValueRange()) {
        const QString service = compose::objectName(key);
        for (const auto &[name, value] : extras.environment.asKeyValueRange())
            all.append({service, field::kEnv, value, name, true});
        if (!extras.hostname.isEmpty())
            all.append({service, field::kHostname, extras.hostname});
        if (extras.replicas)
            all.append({service, field::kReplicas, QString::number(*extras.replicas)});
    }
    return all;
}

} // namespace

Adoption::Adoption(session::Client &session, Request request)
    : m_session(session)
    , m_request(std::move(request))
    , m_client(kubeclient::sessionTransport(session))
    , m_claims{m_client}
{
}

Task<QString> Adoption::run()
{
    QD_CO_TRY(co_await open());
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(m_client, m_application));
    if (!history->isEmpty())
        co_return co_await reportExisting();
    if (!m_request.isDryRun &&
        (m_record.stage == stage::kCopying || m_record.stage == stage::kCopied))
        m_extent = Extent::Stopped;
    const compose::Options source = sourceOf(m_original, m_request.source);
    QD_CO_TRY_ASSIGN(comparison, compare(m_original.containers, source, compose::localFiles()));
    m_comparison = *comparison;
    QD_CO_TRY_ASSIGN(draft, co_await convert());
    Draft trial = *draft;
    trial.adjust = [](QList<QJsonObject> &objects) { // Docker's containers still have the ports
        for (QJsonObject &object : objects) {
            if (kube::stringAt(object, "kind") == u"Service")
                kube::setEntry(object, "metadata.annotations", api::kPortCheckAnnotation, "off");
        }
    };
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(m_client, trial));
    QD_CO_TRY(co_await review(*draft, proposal->plan));
    QD_CO_TRY_ASSIGN(kept, co_await m_claims.kept());
    const bool isCopied = m_record.stage == stage::kCopied && m_isUntouched && !kept->isEmpty();
    if (!isCopied)
        QD_CO_TRY(co_await checkClaims());
    if (m_request.isDryRun)
        co_return "Project " + m_application.name + " can be adopted. Nothing was changed.";
    QD_CO_TRY_ASSIGN(
        imported,
        co_await withImages(m_session, *draft, m_original.containers, m_request.progress));
    m_request.warn(imported->warnings);
    if (!isCopied)
        QD_CO_TRY(co_await copy(proposal->plan));
    QD_CO_TRY(co_await start());
    m_extent = Extent::Nothing;
    QD_CO_TRY(co_await store(stage::kFinished));
    co_return "Project " + m_application.name + " is adopted and ready.";
}

Task<> Adoption::open()
{
    const compose::Options &given = m_request.source;
    QD_CO_TRY_ASSIGN(original, co_await findOriginal(given.name, given.directory));
    m_original = *original;
    // Opening one of Docker's files also shows that the paths of its volumes are this machine's.
    m_lock = openFile(
        std::ranges::max(m_original.containers, {}, &DockerContainer::hostnameFile).hostnameFile);
    if (!m_lock.isValid())
        co_return fail(
            code::io, "Cannot read Docker's files; run this as root on Docker's machine");
    if (!os::lockFile(m_lock.get()))
        co_return fail(code::conflict, "Another command is adopting " + m_original.name);
    const QString name = compose::objectName(m_original.name);
    m_claims.ns = given.ns.isEmpty() ? name : given.ns;
    m_application = {m_claims.ns, name, "compose"};
    const auto stored = co_await m_client.getStored(encodeRecord(m_record, name), m_claims.ns);
    if (!stored && kube::hasReason(stored.error(), "NotFound"))
        co_return {};
    QD_CO_TRY_ASSIGN(record, stored.and_then(decodeRecord));
    m_record = *record;
    m_record.containers.removeIf([this](const Suspended &each) {
        return std::ranges::count(m_original.containers, each.name, &DockerContainer::name) == 0;
    });
    m_isUntouched = isUntouched(m_record, m_original.containers);
    recall(m_record, m_original.containers);
    co_return {};
}

/// The application may have served for months, so this neither changes nor removes it.
Task<QString> Adoption::reportExisting()
{
    const QString &name = m_application.name;
    if (!m_isUntouched || m_record.stage == stage::kCopying)
        co_return fail(
            code::conflict, "The cluster already runs " + name +
                                ", with its own data. To move that to the trash, run " +
                                commandFor("down -v --directories"));
    if (m_record.stage == stage::kCopied) {
        QD_CO_TRY_ASSIGN(known, co_await deploy::deployments(m_client, m_claims.ns, name));
        Result<deploy::Deployment> last = known->value(0);
        if (last->isRunning())
            last = co_await deploy::followDeployment(m_client, *last, m_request.observer);
        if (const auto outcome = last.and_then(deploy::outcomeOf); !outcome)
            co_return fail(outcome.error().during(
                "The data is copied, but the project is not ready; repair it with " +
                commandFor("up")));
        if (!m_request.isDryRun)
            QD_CO_TRY(co_await store(stage::kFinished));
    }
    co_return "Project " + name + " is already adopted.";
}

Task<Draft> Adoption::convert()
{
    auto input = definition::localInput(sourceOf(m_original, m_request.source));
    input.setBy = definition::setter::kConsole; // the next `up` would replace those of a shell
    input.ambient = {{"HOME", input.options.environment.value("HOME")}};
    input.options.environment = m_comparison.variables;
    input.options.profiles = m_comparison.profiles;
    QD_CO_TRY_ASSIGN(host, co_await deploy::composeHost(m_client, m_claims.ns, true));
    if (*host)
        input.options.host = std::make_shared<compose::Host>(
            withExternalVolumes(**host, m_claims.ns, m_comparison.externalVolumes));
    auto draft = co_await definition::open(m_client, m_claims.ns, m_application.name);
    QD_CO_TRY(draft);
    QD_CO_TRY(definition::convertCompose(*draft, input));
    draft->definition.settings.overrides = overridesOf(m_comparison);
    draft->note = "Adopted from Docker";
    co_return draft;
}

/// Plans the data, and reports what the adoption takes along and what it cannot.
Task<> Adoption::review(Draft draft, deploy::Plan plan)
{
    const compose::Project project = draft.project.value_or(compose::Project());
    auto locating = fromFuture(
        session::call(m_session, api::kContainerGet, {m_original.containers.first().id}));
    const auto located = co_await locating;
    if (!located && located.error().code != code::notFound)
        co_return fail(located.error());
    const QString node = located ? located->nodeName : QString();
    QD_CO_TRY_ASSIGN(data, planData(m_original, plan.application, project, node));
    m_claims.plan = *data;
    QStringList warnings = m_comparison.warnings + plan.warnings + data->warnings;
    std::ranges::transform(project.warnings, std::back_inserter(warnings), &compose::Warning::text);
    for (const DockerContainer &each : std::as_const(m_original.containers)) {
        QD_CO_TRY_ASSIGN(paths, co_await unmountedFiles(each));
        if (!paths->isEmpty())
            warnings += each.name +
                        " has files outside its volumes, which are not copied, such as " +
                        paths->mid(0, 3).join(u", ");
    }
    for (const VolumeCopy &each : data->volumes + data->directories)
        m_request.progress("Data: " + each.label + " goes to the claim " + each.claim, 0, 0);
    for (const definition::SettingRow &row : definition::rowsOf(draft.definition.settings))
        m_request.progress("Setting: " + row.id, 0, 0);
    QD_CO_TRY_ASSIGN(losses, co_await m_claims.lostAttributes());
    QStringList differences = m_comparison.differences + data->differences + *losses;
    QD_CO_TRY_ASSIGN(host, co_await deploy::composeHost(m_client, m_claims.ns, true));
    for (const auto &claim : *host ? (*host)->claims : QList<compose::StoredClaim>()) {
        if (claim.ns != m_claims.ns && m_original.volumes.contains(claim.volumeName))
            differences += claim.id() + " may have newer data of the volume " + claim.volumeName;
    }
    m_request.warn(m_request.acceptsDifferences ? warnings + differences : warnings);
    if (differences.isEmpty() || m_request.acceptsDifferences)
        co_return {};
    co_return fail(
        code::conflict, "The project would not run as it does now: " + differences.join(u"; ") +
                            ". Correct that, or accept it with --force");
}

Task<> Adoption::checkClaims()
{
    QD_CO_TRY_ASSIGN(kept, co_await m_claims.kept());
    if (kept->isEmpty())
        co_return {};
    co_return fail(
        code::conflict, "The cluster has its own data in " + kept->join(u", ") +
                            ", which may be newer. To use it, run " + commandFor("up") +
                            ". To move it to the trash, run " +
                            commandFor("down -v --directories"));
}

Task<> Adoption::copy(deploy::Plan plan)
{
    for (const deploy::Change &change : std::as_const(plan.changes)) {
        if (kube::stringAt(change.object, "kind") != u"Namespace")
            continue;
        auto applying = m_client.apply(change.object);
        QD_CO_TRY(co_await applying);
    }
    QD_CO_TRY(co_await checkClaims()); // importing the images may have taken long
    m_ownsClaims = true;
    QD_CO_TRY(co_await m_claims.create());
    QList<DockerContainer> ordered = m_original.containers;
    std::ranges::stable_sort(ordered, {}, [&plan](const DockerContainer &each) {
        return applications::indexOfWorkload(
            plan.application.objects, compose::objectName(each.service));
    });
    m_record.containers.clear();
    for (const DockerContainer &each : std::as_const(ordered))
        m_record.containers += Suspended{each.name, each.restart, each.isRunning, each.startedAt};
    QD_CO_TRY(co_await store(stage::kCopying));
    m_extent = Extent::Stopping;
    m_request.progress("Stopping Docker's containers", 0, 0);
    QD_CO_TRY(co_await stopOriginal());
    m_extent = Extent::Stopped;
    QD_CO_TRY(co_await m_claims.fill(m_request.progress));
    co_return co_await store(stage::kCopied);
}

/// Docker starts a stopped container at the next boot, unless its policy is changed too.
Task<> Adoption::stopOriginal()
{
    for (auto each = m_record.containers.rbegin(); each != m_record.containers.rend(); ++each) {
        const QStringList update{"update", "--restart=no", each->name};
        QD_CO_TRY(co_await docker(update));
        const QStringList stop{"stop", each->name};
        QD_CO_TRY(co_await docker(stop));
        const QStringList query{
            "container", "inspect", "--format={{.State.StartedAt}}", each->name};
        QD_CO_TRY_ASSIGN(startedAt, co_await docker(query));
        each->startedAt = startedAt->trimmed();
    }
    co_return {};
}

/// It converts the files again, because the services have written to their directories meanwhile.
Task<> Adoption::start()
{
    QD_CO_TRY_ASSIGN(now, co_await findOriginal(m_original.name, QString()));
    m_isUntouched = isUntouched(m_record, now->containers);
    if (!m_isUntouched)
        co_return fail(
            code::conflict, "Another program has started Docker's containers again; disable it");
    QD_CO_TRY(co_await m_claims.keep());
    QD_CO_TRY_ASSIGN(converted, co_await convert());
    QD_CO_TRY_ASSIGN(
        draft,
        co_await withImages(m_session, *converted, m_original.containers, m_request.progress));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(m_client, *draft));
    if (proposal->last.number > 0) {
        m_ownsClaims = false;
        m_extent = Extent::Nothing;
        co_return fail(code::conflict, "Another client has deployed the project during the copy");
    }
    definition::Executor executor{m_client, m_request.observer, m_request.progress};
    executor.starting = [this] { m_extent = Extent::Deployed; };
    const deploy::Options options{.rollsBack = false, .timeoutSeconds = m_request.timeoutSeconds};
    QD_CO_TRY_ASSIGN(ended, co_await definition::execute(executor, *proposal, options));
    m_request.warn(ended->notes);
    co_return deploy::outcomeOf(*ended);
}

Task<> Adoption::store(QString reached)
{
    m_record.stage = reached;
    auto applying =
        m_client.apply(encodeRecord(m_record, m_application.name), {m_claims.ns, false, true});
    QD_CO_TRY(co_await applying);
    co_return {};
}

Task<> Adoption::removeApplication()
{
    QD_CO_TRY(co_await deploy::forgetDeployment(m_client, m_claims.ns, m_application.name));
    const deploy::Removal removal{m_ownsClaims};
    QD_CO_TRY_ASSIGN(plan, co_await deploy::planRemoval(m_client, m_application, removal));
    constexpr int timeoutSeconds = 600;
    QD_CO_TRY(
        co_await deploy::runRemoval(m_client, *plan, m_request.observer.progress, timeoutSeconds));
    const QString place = m_ownsClaims ? "the trash" : "its claims";
    m_request.warn(
        QStringList("Anything that the project wrote in the cluster is only in " + place));
    co_return {};
}

Task<> Adoption::undo()
{
    // The pods go first: they have the original's ports, and may write to its paths.
    if (m_extent == Extent::Deployed)
        QD_CO_TRY(co_await removeApplication());
    if (m_extent != Extent::Nothing) {
        // Docker finishes a stop whose client was interrupted, and would ignore a start until then.
        if (m_extent == Extent::Stopping)
            ignore(co_await stopOriginal()); // a start reports what is wrong with a container
        for (const QStringList &command : revivalOf(m_record))
            QD_CO_TRY(co_await docker(command));
        m_request.progress("Docker runs the project as before", 0, 0);
        m_record = {};
        QD_CO_TRY(co_await store(QString()));
    }
    if (m_ownsClaims)
        QD_CO_TRY(co_await m_claims.discard());
    co_return {};
}

QString Adoption::commandFor(const QString &verb) const
{
    const QString scope = m_claims.ns == m_application.name ? "" : " --namespace " + m_claims.ns;
    return "qdctl compose -p " + m_application.name + scope + u' ' + verb;
}

QStringList Adoption::wayBack() const
{
    if (m_record.stage.isEmpty() || (m_extent == Extent::Nothing && !m_isUntouched))
        return {};
    QStringList commands(commandFor("down"));
    for (const QStringList &arguments : revivalOf(m_record))
        commands += "docker " + arguments.join(u' ');
    return commands;
}

} // namespace qd::adoption
