// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/compose_changes.h"

#include "console/cli/core/confirm.h"
#include "console/cli/core/workload_output.h"
#include "console/client/applications/applications.h"
#include "console/client/compose/loader.h"
#include "console/client/deploy/deployment.h"
#include "console/client/deploy/logins.h"
#include "console/client/deploy/project_origin.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "console/client/project/file_tool.h"
#include "console/client/project/selection.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/pod.h"

#include <QDir>
#include <QProcessEnvironment>

namespace qd::cli {
namespace {

/// Adds what only events report: why a health check or a mount fails.
Task<> failWithEvents(kubeclient::Client client, QString ns, QString text)
{
    const kubeclient::Query query{ns};
    const auto pods = co_await client.list(kube::resourceOf(kube::Kind::Pod), query);
    const auto events = co_await client.list(kube::resourceOf(kube::Kind::Event), query);
    for (const QJsonObject &pod : pods &&events ? pods->items : QList<QJsonObject>()) {
        const QString name = kube::stringAt(pod, "metadata.name");
        for (const QJsonObject &event : events->items) {
            const bool isCause = event["reason"] == "Unhealthy" || event["reason"] == "FailedMount";
            if (isCause && kube::stringAt(event, "involvedObject.name") == name &&
                !kube::isPodReady(pod))
                text += "; " + name + ": " + kube::stringAt(event, "message").simplified();
        }
    }
    co_return fail("deploy.failed", text);
}

/// What only the node knows: a path that it lacks, or an image's VOLUME that got no claim.
Task<QStringList> volumeWarnings(kubeclient::Client client, QString ns)
{
    const kubeclient::Query query{ns};
    QD_CO_TRY_ASSIGN(pods, co_await client.list(kube::resourceOf(kube::Kind::Pod), query));
    QD_CO_TRY_ASSIGN(events, co_await client.list(kube::resourceOf(kube::Kind::Event), query));
    QStringList warnings;
    for (const QJsonObject &event : events->items) {
        for (const QJsonObject &pod : pods->items) {
            if ((event["reason"] == "ImageVolume" || event["reason"] == "EmptyNodePath") &&
                kube::stringAt(event, "involvedObject.uid") == kube::stringAt(pod, "metadata.uid"))
                warnings += deploy::nameOf(pod) + ": " + kube::stringAt(event, "message");
        }
    }
    co_return warnings;
}

struct ProjectChange {
    Invocation *run;
    compose::Project project;
    kubeclient::Client client{kubeclient::sessionTransport(run->client())};
    QStringList services = {}; ///< empty: all
    compose::Options source = composeOptions(*run);
    deploy::Application last = {};

    bool has(const char *option) const { return run->values().has(option); }
    int timeoutSeconds() const
    {
        return int(qMin<qint64>(run->values().number("wait-timeout", 600), INT_MAX));
    }

    deploy::Progress progress() const
    {
        return [out = &run->out()](const QString &object, const deploy::Status &status) {
            out->note(visible(object + ": " + status.text));
        };
    }

    Task<> confirmOrigin() const
    {
        QD_CO_TRY_ASSIGN(doubts, co_await deploy::checkOrigin(client, project));
        if (!confirmLosses(*run, *doubts, "Is it the same project?"))
            co_return fail(code::cancelled, "Cancelled");
        co_return {};
    }

    Result<void> convert()
    {
        QD_TRY_ASSIGN(converted, compose::convert(source, compose::localFiles()));
        project = *converted;
        for (const compose::Warning &warning : std::as_const(project.warnings))
            run->out().error("Warning: " + warning.text());
        return {};
    }

    Task<> begin(bool withDependencies)
    {
        QD_CO_TRY_ASSIGN(
            isNew, co_await deploy::hasDockerDefaults(client, project.ns, project.name));
        source.hasDockerDefaults = *isNew;
        const deploy::Application application{project.ns, project.name, "compose"};
        QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, application));
        last = history->value(0).application;
        QD_CO_TRY_ASSIGN(typed, deploy::parseVariables(last.input, "variables"));
        if (!typed->isEmpty()) {
            run->out().note(visible(
                "Using the console's values of " + typed->keys().join(u", ") +
                ", unless they are in the environment"));
            const compose::Variables own = std::exchange(source.environment, *typed);
            source.environment.insert(own);
        }
        QD_CO_TRY(convert());
        QD_CO_TRY_ASSIGN(
            selected,
            project::selectServices(project, run->values().all("SERVICE"), withDependencies));
        services = *selected;
        co_return co_await confirmOrigin();
    }

    Task<> build(project::BuildOptions options)
    {
        options.forwardsOutput = true;
        project.warnings.clear();
        auto building = project::build(&run->client(), project, options, transferProgress(run));
        QD_CO_TRY_ASSIGN(built, co_await building);
        project = *built;
        for (const compose::Warning &warning : std::as_const(project.warnings))
            run->out().error("Warning: " + warning.message);
        co_return {};
    }

    /// Keeps what the console has added to the last revision, which is not in the files.
    Task<deploy::Plan> plan(QStringList only) const
    {
        deploy::Application application{project.ns, project.name, "compose"};
        application.objects = deploy::objectsWithOrigin(project);
        application.input = last.input;
        application.input.remove(u"compose");
        application.input["file"] = project.files.value(0);
        application.input["files"] = QJsonArray::fromStringList(project.files);
        application.input["profiles"] = source.profiles.join(u' ');
        QJsonArray envFiles;
        for (const QString &file : source.envFiles)
            envFiles += QDir(source.directory).absoluteFilePath(file);
        application.input["envFiles"] = envFiles;
        const QString domain = kube::stringAt(application.input, "domain");
        const auto warnings =
            domain.isEmpty() ? Result<QStringList>() : deploy::addDomain(application);
        if (!warnings)
            co_return fail(
                warnings.error().during("Cannot keep " + domain + "; edit it in the console"));
        QD_CO_TRY(deploy::addLogins(application));
        auto planned = co_await project::planServices(client, application, last.objects, only);
        if (planned)
            planned->warnings += *warnings;
        co_return planned;
    }

    void print(const deploy::Plan &planned) const
    {
        printWarnings(run->out(), planned.warnings);
        static const QStringList verbs{"create",    "update", "replace",
                                       "unchanged", "delete", "keep"};
        for (const deploy::Change &change : planned.changes)
            run->out().line(visible(deploy::nameOf(change.object)) + ": " + verbs[change.action]);
    }

    Task<deploy::Plan> upload(deploy::Plan planned)
    {
        project.uploads.removeIf(
            [this](const compose::Upload &each) { return !isSelected(each.service); });
        auto uploading = project::upload(client, project, planned, transferProgress(run));
        const auto rest = co_await uploading;
        if (rest || rest.error().code != code::unsupported)
            co_return rest;
        run->out().error("Warning: " + rest.error().text());
        source.transfers = false;
        QD_CO_TRY(convert());
        co_return co_await plan(services);
    }

    Task<> execute(deploy::Plan planned, deploy::Options options) const
    {
        options.timeoutSeconds = timeoutSeconds();
        const deploy::Observer observer{progress()};
        QD_CO_TRY_ASSIGN(ended, co_await deploy::runDeployment(client, planned, options, observer));
        printWarnings(run->out(), ended->notes);
        if (!ended->backup.isEmpty())
            run->out().line("Backup: " + visible(ended->backup));
        co_return deploy::outcomeOf(*ended);
    }

    Task<> pull(QStringList only, bool wantsNewest) const
    {
        if (only.isEmpty())
            co_return {};
        QD_CO_TRY_ASSIGN(planned, co_await plan(only));
        const deploy::Options options{.pullsNewest = wantsNewest, .onlyPrepares = true};
        co_return co_await execute(*planned, options);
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

    /// As Docker, builds a service that also names an image only if that cannot be pulled.
    Task<> provideImages()
    {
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
        const bool pullsAll = run->values().text("pull") == u"always";
        const QStringList refreshed = pulledServices(pullsAll ? "Always|IfNotPresent" : "Always");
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
    for (const QString &name : QProcessEnvironment::systemEnvironment().keys())
        options.environment[name] = qEnvironmentVariable(qPrintable(name));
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
    QD_CO_TRY(co_await up.begin(!up.has("no-deps")));
    QD_CO_TRY(co_await up.provideImages());
    QD_CO_TRY_ASSIGN(planned, co_await up.plan(up.services));
    up.print(*planned);
    if (up.has("dry-run"))
        co_return {};
    QD_CO_TRY_ASSIGN(plan, co_await up.upload(*planned));
    printWarnings(run->out(), plan->warnings);
    const deploy::Options options{
        .rollsBack = up.has("rollback") || up.has("restore"),
        .backsUp = up.has("backup"),
        .restoresData = up.has("restore")};
    const auto done = co_await up.execute(*plan, options);
    if (!done)
        co_return co_await failWithEvents(up.client, project.ns, done.error().text());
    const auto warnings = co_await volumeWarnings(up.client, project.ns);
    printWarnings(run->out(), warnings ? *warnings : QStringList{warnings.error().text()});
    run->out().line(
        (up.services.isEmpty() ? "Project " + project.name + " is ready"
                               : "Ready: " + up.services.join(u", ")) +
        u'.');
    co_return {};
}

Task<> composeDown(Invocation *run, compose::Project project)
{
    ProjectChange down{run, project};
    deploy::Removal removal{down.has("volumes"), {}, project.externalClaims};
    if (!down.has("directories"))
        removal.keptClaims += compose::kProjectClaim;
    else if (!removal.deletesVolumes)
        co_return fail(code::badInput, "--directories needs --volumes");
    QD_CO_TRY(co_await down.confirmOrigin());
    const deploy::Application application{project.ns, project.name, "compose"};
    QD_CO_TRY_ASSIGN(plan, co_await deploy::planRemoval(down.client, application, removal));
    down.print(*plan);
    if (down.has("dry-run"))
        co_return {};
    QD_CO_TRY(co_await project::removeToolPods(down.client, project.ns));
    const QDeadlineTimer deadline(down.timeoutSeconds() * 1000LL);
    const deploy::Progress progress = down.progress();
    auto done = co_await deploy::apply(down.client, *plan, progress, deadline);
    if (done)
        done = co_await deploy::waitUntilReady(down.client, *plan, progress, deadline);
    if (!done)
        co_return co_await failWithEvents(down.client, project.ns, done.error().text());
    run->out().line("Project " + project.name + " is down.");
    co_return {};
}

Task<> composeControl(Invocation *run, compose::Project project)
{
    const ProjectChange change{run, project};
    QD_CO_TRY(co_await change.confirmOrigin());
    QJsonArray services;
    for (const QString &key : run->values().all("SERVICE"))
        services += compose::objectName(key);
    const QJsonObject request{
        {"name", project.ns + u'/' + project.name},
        {"services", services},
        {"timeout", change.timeoutSeconds()}};
    const applications::Context context{run->client(), change.progress()};
    QD_CO_TRY_ASSIGN(
        reply, co_await applications::call(context, run->applet().words.last(), request));
    run->out().line(visible(kube::stringAt(*reply, "message")));
    co_return {};
}

Task<> composePull(Invocation *run, compose::Project project)
{
    ProjectChange change{run, project};
    QD_CO_TRY(co_await change.begin(false));
    const project::BuildOptions existing{.dryRun = true};
    QD_CO_TRY(co_await change.build(existing));
    const QStringList services = change.pulledServices("Always|IfNotPresent");
    QD_CO_TRY(co_await change.pull(services, true));
    run->out().line(
        services.isEmpty() ? "Nothing to pull."
                           : "Pulled. The next `qdctl compose up` uses the images.");
    co_return {};
}

Task<> composeBuild(Invocation *run, compose::Project project)
{
    ProjectChange change{run, project};
    QD_CO_TRY(co_await change.begin(false));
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
