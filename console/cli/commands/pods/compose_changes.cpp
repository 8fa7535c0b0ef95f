// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/compose_changes.h"

#include "console/cli/core/confirm.h"
#include "console/cli/core/workload_output.h"
#include "console/client/compose/loader.h"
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

    Task<> begin(bool withDependencies)
    {
        QD_CO_TRY_ASSIGN(
            selected,
            project::selectServices(project, run->values().all("SERVICE"), withDependencies));
        services = *selected;
        QD_CO_TRY_ASSIGN(doubts, co_await deploy::checkOrigin(client, project));
        if (!confirmLosses(*run, *doubts, "Is it the same project?"))
            co_return fail(code::cancelled, "Cancelled");
        co_return {};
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
        QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, application));
        const deploy::Application last = history->value(0).application;
        application.objects = deploy::objectsWithOrigin(project);
        application.input = last.input;
        application.input.remove(u"compose");
        application.input["file"] = project.files.value(0);
        const QString domain = kube::stringAt(application.input, "domain");
        const auto warnings =
            domain.isEmpty() ? Result<QStringList>() : deploy::addDomain(application);
        if (!warnings)
            co_return fail(
                warnings.error().during("Cannot keep " + domain + "; edit it in the console"));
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
        project.uploads.removeIf([this](const compose::Upload &each) {
            return !services.isEmpty() && !services.contains(each.service);
        });
        auto uploading = project::upload(client, project, planned, transferProgress(run));
        const auto rest = co_await uploading;
        if (rest || rest.error().code != code::unsupported)
            co_return rest;
        run->out().error("Warning: " + rest.error().text());
        compose::Options options = composeOptions(*run);
        options.transfers = false;
        QD_CO_TRY_ASSIGN(converted, compose::convert(options, compose::localFiles()));
        project = *converted;
        for (const compose::Warning &warning : std::as_const(project.warnings))
            run->out().error("Warning: " + warning.text());
        co_return co_await plan(services);
    }

    Task<> apply(deploy::Plan planned) const
    {
        const QDeadlineTimer deadline(timeoutSeconds() * 1000LL);
        const deploy::Progress report = progress();
        QD_CO_TRY(co_await deploy::apply(client, planned, report, deadline));
        co_return co_await deploy::waitUntilReady(client, planned, report, deadline);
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
    const project::BuildOptions building{
        up.has("build"), up.has("dry-run") || up.has("no-build"), up.services};
    QD_CO_TRY(co_await up.build(building));
    QD_CO_TRY_ASSIGN(planned, co_await up.plan(up.services));
    up.print(*planned);
    if (up.has("dry-run"))
        co_return {};
    QD_CO_TRY_ASSIGN(plan, co_await up.upload(*planned));
    printWarnings(run->out(), plan->warnings);
    const auto done = co_await up.apply(*plan);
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
    QD_CO_TRY(co_await down.begin(false));
    const deploy::Application application{project.ns, project.name, "compose"};
    QD_CO_TRY_ASSIGN(plan, co_await deploy::planRemoval(down.client, application, removal));
    down.print(*plan);
    if (down.has("dry-run"))
        co_return {};
    QD_CO_TRY(co_await project::removeToolPods(down.client, project.ns));
    const auto done = co_await down.apply(*plan);
    if (!done)
        co_return co_await failWithEvents(down.client, project.ns, done.error().text());
    run->out().line("Project " + project.name + " is down.");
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
        return options.services.isEmpty() || options.services.contains(each.service);
    });
    run->out().line(
        hasBuilt ? "Built. The next `qdctl compose up` uses the images." : "Nothing to build.");
    co_return {};
}

} // namespace qd::cli
