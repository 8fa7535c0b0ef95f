// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/compose_changes.h"

#include "console/cli/commands/pods/compose_command.h"
#include "console/cli/commands/pods/deploy_output.h"
#include "console/cli/core/compose_words.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_orders/client_target.h"
#include "console/client/app_orders/compose_host.h"
#include "console/client/app_orders/project_origin.h"
#include "console/client/app_sources/lost_volumes.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_transfers/file_tool.h"
#include "console/client/app_transfers/image_import.h"
#include "console/client/app_transfers/one_off.h"
#include "console/client/app_transfers/selection.h"
#include "console/client/compose/loader.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/pod.h"
#include "shared/os/paths.h"
#include "shared/os/user_session.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/history.h"

#include <QDir>
#include <QProcessEnvironment>

namespace qd::cli {
namespace {

/// Adds what only events report: why a health check, a mount or a pod's network fails.
Task<> failWithEvents(Invocation *run, QString ns, QString text)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const kubeclient::Query query{ns};
    const auto pods = co_await client.list(kube::resourceOf(kube::Kind::Pod), query);
    const auto events = co_await client.list(kube::resourceOf(kube::Kind::Event), query);
    for (const QJsonObject &pod : pods &&events ? pods->items : QList<QJsonObject>()) {
        const QString name = kube::stringAt(pod, "metadata.name");
        for (const QJsonObject &event : events->items) {
            const bool isCause = event["reason"] == "Unhealthy" ||
                                 event["reason"] == "FailedMount" ||
                                 event["reason"] == "FailedCreatePodSandBox";
            if (isCause && kube::stringAt(event, "involvedObject.name") == name &&
                !kube::isPodReady(pod))
                text += "; " + name + ": " + kube::stringAt(event, "message").simplified();
        }
    }
    co_return fail("deploy.failed", hasPlainProgress(*run) ? withoutKinds(text) : text);
}

/// What only the node knows: a path that it lacks, or an image's VOLUME that got no claim.
Task<QStringList> volumeWarnings(kubeclient::Client client, QString ns, bool isInPlace)
{
    const kubeclient::Query query{ns};
    QD_CO_TRY_ASSIGN(pods, co_await client.list(kube::resourceOf(kube::Kind::Pod), query));
    QD_CO_TRY_ASSIGN(events, co_await client.list(kube::resourceOf(kube::Kind::Event), query));
    QStringList warnings;
    for (const QJsonObject &event : events->items) {
        for (const QJsonObject &pod : pods->items) {
            if ((event["reason"] == "ImageVolume" ||
                 (event["reason"] == "EmptyNodePath" && !isInPlace)) &&
                kube::stringAt(event, "involvedObject.uid") == kube::stringAt(pod, "metadata.uid"))
                warnings += deploy::nameOf(pod) + ": " + kube::stringAt(event, "message");
        }
    }
    co_return warnings;
}

/// No service has this name. It keeps a selection from being empty, which would mean all.
const QString kNoService = QStringLiteral("-");

bool changesWorkload(const deploy::Change &change)
{
    return change.action < deploy::Change::Delete && !deploy::podOf(change.object).isEmpty();
}

/// Makes the plan start what it would leave alone: the named services that have
/// ended, and with `isForced` those that run.
void addRestarts(deploy::Plan &plan, const QStringList &named, bool isForced)
{
    for (deploy::Change &change : plan.changes) {
        if (!changesWorkload(change) || change.before.isEmpty())
            continue;
        const bool isJob = kube::stringAt(change.object, "kind") == u"Job";
        const bool isNamed = named.contains(project::serviceOf(change.object));
        const bool restarts = (isForced && (isNamed || named.isEmpty())) ||
                              (isNamed && applications::hasEnded(change.before));
        if (isJob && restarts) {
            change.action = deploy::Change::Replace;
        } else if (restarts) {
            change.action = deploy::Change::Update;
            change.after = change.object =
                applications::withRestartStamp(change.object, QDateTime::currentMSecsSinceEpoch());
        }
    }
}

/// Unlike under Docker, Ctrl+C stops no service.
Task<> followOutput(Invocation *run, compose::Project project, QStringList services)
{
    Values options;
    options.add("follow", {});
    options.add("current", {});
    options.add("tail", "1000");
    run->out().note("Following the output. Ctrl+C leaves the services running.");
    run->onInterrupt([run] { run->finish(); });
    return printComposeLogs(run, std::move(project), std::move(services), options);
}

struct ProjectChange {
    Invocation *run;
    compose::Project project;
    kubeclient::Client client{kubeclient::sessionTransport(run->client())};
    QStringList services = {}; ///< empty: all
    definition::ComposeInput source = definition::localInput(composeOptions(*run));
    definition::Draft draft = {};
    bool hasConsent = false;

    bool has(const char *option) const { return run->values().has(option); }
    int timeoutSeconds() const
    {
        return int(qMin<qint64>(run->values().number("wait-timeout", 600), INT_MAX));
    }

    Task<> confirmOrigin() const
    {
        QD_CO_TRY_ASSIGN(doubts, co_await deploy::checkOrigin(client, project));
        co_return confirm(*doubts);
    }

    Result<void> confirm(const QStringList &doubts) const
    {
        if (!confirmLosses(*run, doubts, "Is it the same project?"))
            return fail(code::cancelled, "Cancelled");
        return {};
    }

    /// Naming a service does not activate its whole profile for later deployments. But the services
    /// of an earlier profile stay deployed, so Git and the console must still update them.
    void recordProfiles()
    {
        definition::ComposeProject &now = draft.definition.source.compose;
        const definition::ComposeProject &before = draft.stored.source.compose;
        now.profiles = composeOptions(*run).profiles;
        if (draft.last.number == 0 || before.profiles.isEmpty() || before.profiles == now.profiles)
            return;
        now.profiles = before.profiles + now.profiles;
        now.profiles.removeDuplicates();
        for (const definition::SourceFile &file : before.files) { // such as their env files
            if (!now.files.isEmpty() && QFileInfo::exists(file.path) &&
                std::ranges::count(now.files, file.path, &definition::SourceFile::path) == 0)
                now.files += file;
        }
    }

    Task<> convert()
    {
        QD_CO_TRY_ASSIGN(opened, co_await definition::open(client, project.ns, project.name));
        QD_CO_TRY_ASSIGN(converted, co_await definition::withCompose(client, *opened, source));
        draft = *converted;
        project = *draft.project;
        recordProfiles();
        for (const compose::Warning &warning : std::as_const(project.warnings))
            run->out().error("Warning: " + warning.text());
        co_return {};
    }

    Task<> begin(bool withDependencies)
    {
        if (const QStringList named = run->values().all("SERVICE"); !named.isEmpty())
            source.options.profiles += project::profilesOf(named, source.options, source.files);
        if (has("in-place")) {
            QD_CO_TRY_ASSIGN(node, co_await deploy::localNodeName(client));
            QD_CO_TRY(require(!node->isEmpty(), "--in-place works only on a node of the cluster"));
            source.inPlaceNode = *node;
        }
        QD_CO_TRY(co_await convert());
        QD_CO_TRY_ASSIGN(
            selected,
            project::selectServices(project, run->values().all("SERVICE"), withDependencies));
        services = *selected;
        co_return confirm(draft.doubts);
    }

    Task<> build(project::BuildOptions options)
    {
        options.forwardsOutput =
            run->applet().words.last() != u"run"; // its output is the command's
        project.warnings.clear();
        auto building = project::build(&run->client(), project, options, transferProgress(run));
        QD_CO_TRY_ASSIGN(built, co_await building);
        project = *built;
        for (const compose::Warning &warning : std::as_const(project.warnings))
            run->out().error("Warning: " + warning.message);
        co_return {};
    }

    Task<definition::Proposal> plan(QStringList only) const
    {
        definition::Draft selected = draft;
        selected.project = project;
        selected.services = only;
        QD_CO_TRY_ASSIGN(scales, parseComposeScale(run->values().all("scale")));
        for (const auto &[service, count] : scales->asKeyValueRange()) {
            if (only != services && !only.contains(service)) // a plan for pulling
                continue;
            QD_CO_TRY(require(
                isSelected(service) && applications::indexOfWorkload(project.objects, service) >= 0,
                "Cannot scale " + service + ": it is not among the services to deploy"));
            QD_CO_TRY(definition::settle(selected));
            const QList<QJsonObject> &objects = project.objects;
            const QJsonObject workload = objects[applications::indexOfWorkload(objects, service)];
            const QString limit = workload["kind"] == "Job"
                                      ? QString("It runs only once")
                                      : applications::singleWriterOf(workload, objects);
            QD_CO_TRY(require(
                limit.isEmpty() || (workload["kind"] != "Job" &&
                                    count <= std::max(applications::replicasOf(workload), 1LL)),
                "Cannot scale " + service + ". " + limit));
            const definition::Override scale{
                service, definition::field::kReplicas, QString::number(count)};
            QD_CO_TRY(definition::setValue(selected.definition, scale));
        }
        co_return co_await definition::propose(client, selected);
    }

    /// A deployment deletes a selected service that is not in the files.
    void selectOrphans()
    {
        if (services.isEmpty() || !has("remove-orphans"))
            return;
        for (const QJsonObject &object : std::as_const(draft.stored.objects)) {
            if (const QString name = project::serviceOf(object); !project.services.contains(name))
                services += name;
        }
    }

    /// Narrows the selection to the services that are not deployed. Returns the stopped others.
    Task<QStringList> selectMissing()
    {
        QD_CO_TRY_ASSIGN(planned, co_await plan(services));
        services = QStringList(kNoService);
        QStringList stopped;
        for (const deploy::Change &change : planned->plan.changes) {
            if (changesWorkload(change) && change.before.isEmpty())
                services += project::serviceOf(change.object);
            else if (changesWorkload(change) && applications::isStopped(change.before))
                stopped += project::serviceOf(change.object);
        }
        co_return stopped;
    }

    /// The check of a deployment, for the services that get their pods without one.
    Task<> checkDatabases(QStringList names) const
    {
        names.removeIf([this](const QString &name) {
            const qsizetype index = applications::indexOfWorkload(project.objects, name);
            return !databases::looksLikeDatabase(project.objects.value(index));
        });
        if (names.isEmpty())
            co_return {};
        QD_CO_TRY_ASSIGN(planned, co_await plan(names));
        const deploy::Options options{.rollsBack = false, .onlyPrepares = true, .keepsMajor = true};
        co_return co_await execute(*planned, options);
    }

    /// A deployment would wait for the workloads, so it only records them. If this is interrupted,
    /// they are still missing for the next `create` or `up`.
    Task<> createStopped(definition::Proposal planned) const
    {
        QD_CO_TRY(co_await pull(pulledServices("IfNotPresent"), false));
        QD_CO_TRY(co_await checkDatabases(services));
        deploy::ClientTarget cluster(client, project.ns);
        QD_CO_TRY_ASSIGN(status, co_await deploy::readStatus(&cluster, planned.plan.application));
        const kube::StringMap pins = kube::stringMapAt(*status, "pulled");

        QList<deploy::Change> workloads = planned.plan.changes;
        workloads.removeIf(std::not_fn(changesWorkload));
        planned.plan.changes.removeIf(changesWorkload);
        const deploy::Options options{.rollsBack = false};
        QD_CO_TRY(co_await execute(planned, options));
        for (const deploy::Change &change : std::as_const(workloads)) {
            QJsonObject workload = applications::asStopped(change.object);
            deploy::pinImages(workload, pins);
            auto applying = client.apply(workload);
            QD_CO_TRY(co_await applying);
        }
        co_return {};
    }

    /// Deploys what `run` needs of `whole`: all but its own service.
    Task<> deployAround(QString service, deploy::Plan whole)
    {
        services.replace(services.indexOf(service), kNoService);
        const bool hasClaims = std::ranges::any_of(project.objects, [](const QJsonObject &object) {
            return kube::stringAt(object, "kind") == deploy::claimResource().kindName;
        });
        if (draft.last.number == 0 && services.size() == 1 && !hasClaims) { // no revision is empty
            for (const deploy::Change &change : std::as_const(whole.changes)) {
                if (change.action != deploy::Change::Create ||
                    !project::serviceOf(change.object).isEmpty() ||
                    !matchesWhole(
                        kube::stringAt(change.object, "kind"), "Namespace|Secret|NetworkPolicy"))
                    continue;
                auto applying = client.apply(change.object);
                QD_CO_TRY(co_await applying);
            }
            co_return {};
        }
        // Files that only add a tool must not become the application's source.
        if (!draft.stored.source.compose.paths.isEmpty() &&
            draft.stored.source.compose.paths != project.files) {
            draft.definition.source = draft.stored.source;
            draft.definition.settings.variables = draft.stored.settings.variables;
        }
        selectOrphans();
        auto planned = co_await plan(services);
        QD_CO_TRY(planned);
        planned->project.uploads.clear();
        const auto isSettled = [](const deploy::Change &change) {
            return change.action == deploy::Change::Keep ||
                   (change.action == deploy::Change::Unchanged &&
                    deploy::statusOf(change.before).state == deploy::Status::Done);
        };
        // Without a deployment, several commands can start at once.
        if (draft.last.number > 0 && std::ranges::all_of(planned->plan.changes, isSettled))
            co_return {};
        printWarnings(run->out(), planned->plan.warnings);
        const deploy::Options options{.rollsBack = false};
        co_return co_await execute(*planned, options);
    }

    void print(const deploy::Plan &planned) const
    {
        printWarnings(run->out(), planned.warnings);
        static const QStringList verbs{"create",    "update", "replace",
                                       "unchanged", "delete", "keep"};
        for (const deploy::Change &change : planned.changes)
            run->out().line(visible(deploy::nameOf(change.object)) + ": " + verbs[change.action]);
    }

    /// Only what becomes of the data. The progress names the services.
    void printVolumes(const deploy::Plan &removal) const
    {
        printWarnings(run->out(), removal.warnings);
        for (const deploy::Change &change : removal.changes) {
            if (kube::stringAt(change.object, "kind") == deploy::claimResource().kindName)
                run->out().line(
                    visible(withoutKinds(deploy::nameOf(change.object))) +
                    (change.action == deploy::Change::Delete ? ": delete" : ": keep"));
        }
    }

    Task<> execute(definition::Proposal planned, deploy::Options options) const
    {
        options.timeoutSeconds = timeoutSeconds();
        if (hasConsent)
            planned.needsConsent.clear();
        const definition::Executor executor{client, {deployProgress(run)}, transferProgress(run)};
        QD_CO_TRY_ASSIGN(ended, co_await definition::execute(executor, planned, options));
        printWarnings(run->out(), ended->notes);
        if (!ended->backup.isEmpty())
            run->out().line("Backup: " + visible(ended->backup));
        co_return deploy::outcomeOf(*ended);
    }

    /// A cluster that cannot receive files gets small read-only copies.
    Task<> deployFiles(definition::Proposal planned, deploy::Options options)
    {
        const auto done = co_await execute(planned, options);
        if (done || !definition::isUploadError(done.error()) ||
            done.error().code != code::unsupported)
            co_return done;
        run->out().error("Warning: " + done.error().text());
        source.options.transfers = false;
        QD_CO_TRY(co_await convert());
        QD_CO_TRY_ASSIGN(again, co_await plan(services));
        printWarnings(run->out(), again->plan.warnings);
        co_return co_await execute(*again, options);
    }

    Task<> pull(QStringList only, bool wantsNewest) const
    {
        if (only.isEmpty())
            co_return {};
        QD_CO_TRY_ASSIGN(planned, co_await plan(only));
        const deploy::Options options{.pullsNewest = wantsNewest, .onlyPrepares = true};
        co_return co_await execute(*planned, options);
    }

    Task<> remove(deploy::Plan planned) const
    {
        QD_CO_TRY(co_await project::removeToolPods(client, project.ns));
        QD_CO_TRY(co_await project::removeOneOffs(client, project.ns, project.name));
        QD_CO_TRY_ASSIGN(
            warnings,
            co_await deploy::runRemoval(client, planned, deployProgress(run), timeoutSeconds()));
        printWarnings(run->out(), *warnings);
        co_return {};
    }

    bool isSelected(const QString &service) const
    {
        return services.isEmpty() || services.contains(service);
    }

    /// The selected services whose image comes from a registry, with a matching pull policy.
    QStringList pulledServices(const char *policies) const
    {
        QStringList names;
        for (const QJsonObject &object : project.objects) {
            const QJsonObject container =
                kube::objectsAt(object, "spec.template.spec.containers").value(0);
            if (isSelected(project::serviceOf(object)) &&
                matchesWhole(container["imagePullPolicy"].toString(), policies))
                names += project::serviceOf(object);
        }
        for (const compose::Build &each : project.builds) {
            if (each.image == each.repository)
                names.removeAll(each.service);
        }
        return names;
    }

    /// Pulls for the services that also name an image, but run a build. It precedes build().
    Task<> pullOverBuilds(const char *policies) const
    {
        if (pulledServices(policies).isEmpty())
            co_return {};
        QD_CO_TRY_ASSIGN(built, co_await project::builtOverImages(run->client(), project));
        for (const QString &service : pulledServices(policies)) {
            if (!built->contains(service))
                continue;
            if (const auto pulled = co_await pull(QStringList(service), true); !pulled)
                run->out().error(
                    "Warning: " + service + " keeps its build: " + visible(pulled.error().text()));
            else
                QD_CO_TRY(co_await project::notePulledOver(
                    client, project, service, built->value(service)));
        }
        co_return {};
    }

    /// Docker would leave the services of a forgotten file running.
    Result<void> confirmDeletions(const deploy::Plan &planned) const
    {
        const definition::ComposeProject &before = draft.stored.source.compose;
        QStringList omitted;
        for (const QString &path : before.paths)
            omitted += os::relativePath(before.directory, path);
        for (const QString &path : project.files)
            omitted.removeAll(os::relativePath(project.directory, path));
        QStringList deleted;
        for (const deploy::Change &change : planned.changes) {
            if (change.action == deploy::Change::Delete &&
                !deploy::podOf(change.before).isEmpty() &&
                !project.services.contains(project::serviceOf(change.before)))
                deleted += project::serviceOf(change.before);
        }
        if (omitted.isEmpty() || deleted.isEmpty() || has("remove-orphans"))
            return {};
        const QString loss = "The last deployment also had -f " + omitted.join(" -f ") +
                             ". This one deletes: " + deleted.join(u", ");
        if (!confirmLosses(*run, {loss}, "Delete these services?"))
            return fail(code::cancelled, "Cancelled");
        return {};
    }

    /// Scripts have always passed --yes, so it is no consent.
    Result<void> askForConsent(const definition::Proposal &planned)
    {
        hasConsent = has("accept-changes");
        if (hasConsent || planned.needsConsent.isEmpty())
            return {};
        if (has("yes") || run->json() || !wasTypedAtPrompt())
            return definition::requireConsent(planned);
        hasConsent = confirmAtPrompt(*run, "Deploy what needs consent?");
        if (!hasConsent)
            return fail(code::cancelled, "Cancelled");
        return {};
    }

    /// As Docker, builds a service that also names an image only if that cannot be pulled.
    Task<> provideImages()
    {
        const bool pullsAll = run->values().text("pull") == u"always";
        const char *policies = pullsAll ? "Always|IfNotPresent" : "Always";
        if (!has("build") && !has("dry-run"))
            QD_CO_TRY(co_await pullOverBuilds(policies));
        project::BuildOptions options{has("build"), has("dry-run") || has("no-build"), services};
        QD_CO_TRY(co_await build(options));
        if (has("dry-run"))
            co_return {};
        const QList<compose::Build> unbuilt = project.builds;
        for (const compose::Build &each : unbuilt) {
            if (!isSelected(each.service))
                continue;
            if (each.image == each.repository)
                co_return fail(code::notFound, each.service + " has not been built");
            options = {true, false, QStringList(each.service)};
            const auto pulled = co_await pull(options.services, false);
            if (!pulled && !has("no-build")) {
                run->out().note(visible(pulled.error().text()));
                QD_CO_TRY(co_await build(options));
            }
        }
        const QStringList refreshed = pulledServices(policies);
        co_return co_await pull(refreshed, true);
    }
};

} // namespace

compose::Options composeOptions(const Invocation &run)
{
    compose::Options options{QDir::currentPath(), run.values().all("file")};
    options.name = run.values().text("project-name");
    options.ns = run.values().text("namespace");
    options.envFiles = run.values().all("env-file");
    options.profiles = run.values().all("with-profile");
    options.transfers = true;
    const auto variables = os::shellEnvironment(options.directory);
    for (const QString &name : variables.keys())
        options.environment[name] = variables.value(name);
    for (const QString &name : run.values().all(kComposeProfiles)) {
        if (name == u"*" ||
            project::declaredProfiles(options, compose::localFiles()).contains(name))
            options.profiles += name;
    }
    return options;
}

project::Progress transferProgress(Invocation *run)
{
    return [run, last = QString(),
            quiet = QDeadlineTimer()](const QString &step, qint64 done, qint64 total) mutable {
        const bool isUnderWay = done > 0 && done != total;
        if (isUnderWay && run->showProgress({step, done, total, true}))
            return;
        if (ProgressBar *bar = run->out().progressBar())
            bar->hide();
        if (std::exchange(last, step) == step && !quiet.hasExpired() &&
            (total == 0 || done != total))
            return;
        quiet.setRemainingTime(std::chrono::seconds(5));
        run->out().note(
            visible(step) + (done > 0 ? ": " + formatSize(done) : "") +
            (isUnderWay && total > 0 ? " of " + formatSize(total) : ""));
    };
}

Task<> composeUp(Invocation *run, compose::Project project)
{
    ProjectChange up{run, project};
    if (up.has("build") && up.has("no-build"))
        co_return fail(code::badInput, "--build and --no-build cannot be combined");
    const bool starts = run->applet().words.last() == u"up" && !up.has("no-start");
    const bool recreates = starts && !up.has("no-recreate");
    for (const char *option : {"force-recreate", "upgrade"})
        QD_CO_TRY(require(
            recreates || !up.has(option),
            "--" + QString(option) + " cannot be combined with --no-recreate or --no-start"));
    QD_CO_TRY(co_await up.begin(!up.has("no-deps")));
    // Scripts rely on `up` to return without -d.
    const bool attaches =
        wasTypedAtPrompt() && !up.has("detach") && !up.has("wait") && !up.has("attach");
    const QStringList keys = run->values().all(attaches ? "SERVICE" : "attach");
    QD_CO_TRY_ASSIGN(attached, project::selectServices(up.project, keys, false));
    const QString ready = up.services.isEmpty() ? "Project " + project.name + " is ready."
                                                : "Ready: " + up.services.join(u", ") + u'.';
    QD_CO_TRY(co_await up.provideImages());
    if (!recreates) {
        QD_CO_TRY_ASSIGN(stopped, co_await up.selectMissing());
        if (starts && !stopped->isEmpty() && !up.has("dry-run"))
            QD_CO_TRY(co_await controlServices(run, project, applications::kStart, *stopped));
    }
    up.selectOrphans();
    auto planned = co_await up.plan(up.services);
    QD_CO_TRY(planned);
    addRestarts(planned->plan, namedServices(*run), up.has("force-recreate"));
    // On a terminal, the summary replaces the list of objects.
    if (hasPlainOutput(*run) && !up.has("dry-run"))
        printWarnings(run->out(), planned->plan.warnings);
    else
        up.print(planned->plan);
    for (const definition::SummaryLine &line : planned->summary)
        run->out().note(visible(line.text()));
    QD_CO_TRY_ASSIGN(unserved, co_await definition::domainWarnings(run->client(), *planned));
    printWarnings(run->out(), *unserved);
    if (up.has("dry-run"))
        co_return {};
    QD_CO_TRY(up.confirmDeletions(planned->plan));
    QD_CO_TRY(up.askForConsent(*planned));
    if (!starts)
        co_return co_await up.createStopped(*planned);
    const deploy::Options options{
        .rollsBack = up.has("rollback") || up.has("restore"),
        .backsUp = up.has("backup"),
        .restoresData = up.has("restore"),
        .upgradesDatabase = up.has("upgrade")};
    const auto done = co_await withStopTimeout(run, project, up.deployFiles(*planned, options));
    if (!done && definition::isUploadError(done.error()))
        co_return done;
    if (!done)
        co_return co_await failWithEvents(run, project.ns, done.error().text());
    const bool isInPlace = std::ranges::any_of(up.project.objects, [](const QJsonObject &each) {
        return !kube::annotationOf(each, kube::composepod::kInPlace).isEmpty();
    });
    const auto warnings = co_await volumeWarnings(up.client, project.ns, isInPlace);
    printWarnings(run->out(), warnings ? *warnings : QStringList{warnings.error().text()});
    run->out().line(ready);
    QD_CO_TRY(co_await printLiveState(run, project.ns + u'/' + project.name));
    if (!attached->isEmpty())
        QD_CO_TRY(co_await followOutput(run, project, *attached));
    co_return {};
}

Task<> composeDown(Invocation *run, compose::Project project)
{
    ProjectChange down{run, project};
    if (down.has("rmi"))
        run->out().error("Warning: The images are kept; remove them with qdctl image rm");
    if (down.has("SERVICE")) {
        for (const QString option : {"volumes", "directories", "dry-run", "remove-orphans"})
            QD_CO_TRY(require(
                !run->values().has(option), "--" + option + " cannot be combined with services"));
        co_return co_await composeRemove(run, project);
    }
    deploy::Removal removal{down.has("volumes"), {}, project.externalClaims};
    if (!down.has("directories"))
        removal.keptClaims += compose::kProjectClaim;
    else if (!removal.deletesVolumes)
        co_return fail(code::badInput, "--directories needs --volumes");
    QD_CO_TRY(co_await down.confirmOrigin());
    const deploy::Application application{project.ns, project.name, "compose"};
    QD_CO_TRY_ASSIGN(
        plan, co_await definition::planRemoval(down.client, application, removal, true));
    if (hasPlainOutput(*run) && !down.has("dry-run"))
        down.printVolumes(*plan);
    else
        down.print(*plan);
    if (down.has("dry-run"))
        co_return {};
    // An application whose record cannot be read must still go down.
    if (const auto opened = co_await definition::open(down.client, project.ns, project.name);
        opened && !project.services.isEmpty()) {
        down.draft = *opened;
        QD_CO_TRY(down.confirmDeletions(*plan));
    }
    QD_CO_TRY_ASSIGN(losses, co_await definition::lossesOfRemoval(down.client, *plan));
    QD_CO_TRY(obtainConsent(*run, *losses, "Delete this data?"));
    const auto done = co_await withStopTimeout(run, project, down.remove(*plan));
    if (!done)
        co_return co_await failWithEvents(run, project.ns, done.error().text());
    run->out().line("Project " + project.name + " is down.");
    co_return {};
}

Task<> confirmComposeOrigin(Invocation *run, compose::Project project)
{
    const ProjectChange change{run, project};
    co_return co_await change.confirmOrigin();
}

Task<compose::Project> prepareComposeRun(Invocation *run, compose::Project project)
{
    ProjectChange change{run, project};
    QD_CO_TRY(co_await change.begin(!change.has("no-deps")));
    QD_CO_TRY(co_await change.provideImages());
    if (!change.has("COMMAND") && !change.has("entrypoint")) // so it starts the server
        QD_CO_TRY(co_await change.checkDatabases(namedServices(*run)));
    auto whole = co_await change.plan(change.services);
    QD_CO_TRY(whole);
    for (const compose::Upload &each : std::as_const(change.project.uploads)) {
        // -v may name the directory of a service that has never been deployed.
        if (change.has("volume") && !change.isSelected(each.service) &&
            applications::indexOfWorkload(change.draft.stored.objects, each.service) < 0)
            whole->project.uploads += each;
    }
    auto uploading =
        project::upload(change.client, whole->project, whole->plan, transferProgress(run));
    QD_CO_TRY_ASSIGN(uploaded, co_await uploading);
    printWarnings(run->out(), uploaded->warnings);
    QD_CO_TRY(co_await change.deployAround(namedServices(*run).first(), *uploaded));
    change.project.objects.clear();
    for (const deploy::Change &each : std::as_const(whole->plan.changes)) {
        if (each.action < deploy::Change::Delete)
            change.project.objects += each.object;
    }
    co_return change.project;
}

Task<> composePull(Invocation *run, compose::Project project)
{
    ProjectChange change{run, project};
    QD_CO_TRY(co_await change.begin(change.has("include-deps")));
    const QList<compose::Build> builds = change.project.builds;
    const bool wantsNewest = run->values().text("policy") != u"missing";
    if (wantsNewest && !change.has("ignore-buildable"))
        QD_CO_TRY(co_await change.pullOverBuilds("Always|IfNotPresent"));
    const project::BuildOptions existing{.dryRun = true};
    QD_CO_TRY(co_await change.build(existing));
    QStringList services = change.pulledServices("Always|IfNotPresent");
    for (const compose::Build &each : builds) {
        if (change.has("ignore-buildable"))
            services.removeAll(each.service);
    }
    if (change.has("ignore-pull-failures")) {
        for (const QString &service : std::as_const(services)) {
            if (const auto pulled = co_await change.pull(QStringList(service), wantsNewest);
                !pulled)
                run->out().error("Warning: " + visible(pulled.error().text()));
        }
    } else {
        QD_CO_TRY(co_await change.pull(services, wantsNewest));
    }
    run->out().line(
        services.isEmpty() ? "Nothing to pull."
                           : "Pulled. The next `qdctl compose up` uses the images.");
    co_return {};
}

Task<> composeBuild(Invocation *run, compose::Project project)
{
    ProjectChange change{run, project};
    QD_CO_TRY(co_await change.begin(change.has("with-dependencies")));
    project::BuildOptions options{true, false, change.services};
    for (const char *option : {"no-cache", "pull"}) {
        if (change.has(option))
            options.arguments += QStringLiteral("--") + option;
    }
    for (const QString &value : run->values().all("build-arg"))
        options.arguments += "--build-arg=" + value;
    QD_CO_TRY(co_await change.build(options));
    const bool hasBuilt = std::ranges::any_of(project.builds, [&](const compose::Build &each) {
        return change.isSelected(each.service);
    });
    run->out().line(
        hasBuilt ? "Built. The next `qdctl compose up` uses the images." : "Nothing to build.");
    co_return {};
}

} // namespace qd::cli
