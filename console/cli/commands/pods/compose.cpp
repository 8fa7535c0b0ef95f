// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/compose.h"
#include "console/cli/core/applets.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/workload_output.h"
#include "console/client/compose/loader.h"
#include "console/client/deploy/deploy.h"
#include "console/client/deploy/project_origin.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "shared/async/run_all.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/yaml.h"

#include <QDir>
#include <QProcessEnvironment>

namespace qd::cli {
namespace {

Task<> composeConfig(Invocation *run, compose::Project project)
{
    QJsonArray items;
    std::copy(project.objects.cbegin(), project.objects.cend(), std::back_inserter(items));
    const QJsonObject list{{"apiVersion", "v1"}, {"kind", "List"}, {"items", items}};
    const QJsonObject &shown = run->values().has("model") ? project.model : list;
    run->succeed(shown, kube::toYaml(shown).chopped(1));
    co_return {};
}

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

/// Adds the domain that the console gave the last revision, which is not in the files.
Task<QStringList> keepDomain(kubeclient::Client client, deploy::Application *application)
{
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, *application));
    application->input = history->value(0).application.input;
    const QString domain = kube::stringAt(application->input, "domain");
    if (domain.isEmpty())
        co_return QStringList();
    const auto added = deploy::addDomain(*application);
    if (!added)
        co_return fail(added.error().during("Cannot keep " + domain + "; edit it in the console"));
    co_return added;
}

/// Both `up` and `down`.
Task<> composeApply(Invocation *run, compose::Project project)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const bool isUp = run->applet().words.last() == u"up";
    deploy::Application application{project.name, project.name, "compose"};
    const QDeadlineTimer deadline(
        qMin<qint64>(run->values().number("wait-timeout", 600), INT_MAX) * 1000);
    deploy::Removal removal{run->values().has("volumes"), {}, project.externalClaims};
    if (!run->values().has("directories"))
        removal.keptClaims += compose::kProjectClaim;
    else if (!removal.deletesVolumes)
        co_return fail(code::badInput, "--directories needs --volumes");
    QD_CO_TRY_ASSIGN(doubts, co_await deploy::checkOrigin(client, project));
    if (!confirmLosses(*run, *doubts, "Is it the same project?"))
        co_return fail(code::cancelled, "Cancelled");
    if (isUp) {
        application.objects = deploy::objectsWithOrigin(project);
        QD_CO_TRY_ASSIGN(warnings, co_await keepDomain(client, &application));
        printWarnings(run->out(), *warnings);
    }
    const auto planning = isUp ? deploy::plan(client, application)
                               : deploy::planRemoval(client, application, removal);
    QD_CO_TRY_ASSIGN(plan, co_await planning);
    printWarnings(run->out(), plan->warnings);
    static const QStringList verbs{"create", "update", "replace", "unchanged", "delete", "keep"};
    for (const deploy::Change &change : plan->changes)
        run->out().line(visible(deploy::nameOf(change.object)) + ": " + verbs[change.action]);
    if (run->values().has("dry-run"))
        co_return {};
    const deploy::Progress progress = [run](const QString &object, const deploy::Status &status) {
        run->out().note(visible(object + ": " + status.text));
    };
    auto done = co_await deploy::apply(client, *plan, progress, deadline);
    if (done)
        done = co_await deploy::waitUntilReady(client, *plan, progress, deadline);
    if (!done)
        co_return co_await failWithEvents(client, project.name, done.error().text());
    if (isUp) {
        const auto warnings = co_await volumeWarnings(client, project.name);
        printWarnings(run->out(), warnings ? *warnings : QStringList{warnings.error().text()});
    }
    run->out().line("Project " + project.name + (isUp ? " is ready." : " is down."));
    co_return {};
}

Task<> composePs(Invocation *run, compose::Project project)
{
    const QString selector = compose::kProjectLabel + u'=' + project.name;
    CommandLine line = parse({"pod", "list", "-n", project.name, "-l", selector}, applets());
    if (run->json())
        line.values.add("json", {});
    auto *list = run->keep(std::make_unique<Invocation>(line, run->out(), &run->client()));
    QObject::connect(list, &Invocation::finished, run, &Invocation::finish);
    return fromCallback<void>([list](const auto &) { list->applet().run(*list); });
}

Task<> printServiceLog(Invocation *run, const kubeclient::Stream *stream, const QByteArray &prefix)
{
    constexpr qsizetype kMaxLineBytes = 1 << 20;
    const auto print = [run, prefix,
                        rest = std::make_shared<QByteArray>()](const QByteArray &bytes) {
        QByteArrayList lines = (*rest + bytes).split('\n');
        const bool flushes = lines.last().size() > (bytes.isEmpty() ? 0 : kMaxLineBytes);
        *rest = flushes ? QByteArray() : lines.takeLast();
        for (const QByteArray &line : std::as_const(lines))
            run->out().bytes(prefix + line + '\n');
        finishIfOutputFailed(*run);
    };
    QObject::connect(stream, &kubeclient::Stream::received, run, print);
    return fromCallback<void>([run, stream, print](const auto &done) {
        QObject::connect(stream, &kubeclient::Stream::ended, run, [=](const Error &error) {
            print({});
            done(error.code.isEmpty() ? Result<void>() : fail(error));
        });
    });
}

Task<> composeLogs(Invocation *run, compose::Project project)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    kubeclient::LogOptions options{.follow = run->values().has("follow")};
    options.tailLines = int(qMin<qint64>(run->values().number("tail", -1), INT_MAX));
    kubeclient::Query query{project.name, compose::kProjectLabel + u'=' + project.name};
    if (const QString service = run->values().text("SERVICE"); !service.isEmpty())
        query.labelSelector += u',' + compose::kServiceLabel + u'=' + compose::objectName(service);
    QD_CO_TRY_ASSIGN(pods, co_await client.list(kube::resourceOf(kube::Kind::Pod), query));
    if (pods->items.isEmpty())
        co_return fail(code::notFound, "No matching pods in the project " + project.name);
    std::vector<Task<>> logs;
    for (const QJsonObject &pod : pods->items) {
        const QString name = kube::stringAt(pod, "metadata.name");
        const auto *stream = run->keep(client.logs(project.name, name, options));
        logs.push_back(printServiceLog(run, stream, name.toUtf8() + " | "));
    }
    const auto all = runAllOrFail(std::move(logs));
    co_return co_await all;
}

Applet composeApplet(
    const QString &verb, Task<> (*action)(Invocation *, compose::Project), const QString &summary)
{
    Applet applet{.words = {"compose", verb}, .summary = summary};
    applet.options = {
        {"file", "FILE", "a Compose file; may be repeated", verb == u"logs" ? u'\0' : u'f'},
        singleOption("project-name", "NAME", "the project's name and namespace", u'p'),
        {"env-file", "FILE", "read variables from this file instead of .env"},
        {"with-profile", "NAME", "activate a Compose profile; may be repeated"}};
    applet.examples = QStringList{"qdctl compose " + verb, "qdctl compose -f shop.yaml " + verb};
    applet.needsCluster = verb != u"config";
    applet.json = verb == u"config" || verb == u"ps";
    applet.run = [verb, action](Invocation &run) {
        compose::Options options{QDir::currentPath(), run.values().all("file")};
        options.name = run.values().text("project-name");
        options.envFiles = run.values().all("env-file");
        options.profiles = run.values().all("with-profile");
        options.wantsOnlyName = verb == u"ps" || verb == u"logs";
        for (const QString &name : QProcessEnvironment::systemEnvironment().keys())
            options.environment[name] = qEnvironmentVariable(qPrintable(name));
        auto project = compose::convert(options, compose::localFiles());
        if (!project && verb == u"down") { // it must also work with broken files, or none
            options.wantsOnlyName = true;
            project = compose::convert(options, compose::localFiles());
        } else if (verb == u"down") {
            project->warnings.clear();
        }
        if (!project)
            return run.fail(project.error());
        for (const compose::Warning &warning : project->warnings)
            run.out().error("Warning: " + warning.text());
        action(&run, *project).spawn(&run, [&run](const Result<void> &done) {
            done ? run.finish() : run.fail(done.error());
        });
    };
    return applet;
}

} // namespace

QD_COMMAND(655)
QList<Applet> composeApplets()
{
    const QList<Option> changing{
        {"dry-run", {}, "only validate and print the changes"},
        {"wait-timeout", "SECONDS", "the maximum wait (default: 600)", {}, {}, true}};
    Applet up = composeApplet("up", composeApply, "Deploy a project and wait until it is ready.");
    up.options << changing << Option{"detach", {}, "has no effect: logs are not attached", u'd'};
    Applet down = composeApplet("down", composeApply, "Remove a project, but keep its volumes.");
    down.options
        << changing << Option{"volumes", {}, "also delete its volumes, except external ones", u'v'}
        << Option{"directories", {}, "with -v, also delete relative directories such as ./data"};
    Applet logs = composeApplet("logs", composeLogs, "Print the logs of a project.");
    logs.arguments = {{"SERVICE", "only this service", Argument::Count::Optional}};
    logs.options << Option{"follow", {}, "keep printing new lines", u'f'}
                 << Option{"tail", "N", "start with the last N lines", u'n', {}, true};
    Applet config = composeApplet("config", composeConfig, "Print a project's Kubernetes objects.");
    config.options << Option{"model", {}, "print the merged Compose files instead"};
    return {up, down, composeApplet("ps", composePs, "List the pods of a project."), logs, config};
}

} // namespace qd::cli
