// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/compose_changes.h"
#include "console/cli/core/applets.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/pod_streams.h"
#include "console/cli/core/workload_output.h"
#include "console/client/compose/loader.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"
#include "shared/formats/tree/tool.h"

#include <unistd.h>

namespace qd::cli {
namespace {

Task<> composeConfig(Invocation *run, compose::Project project)
{
    for (const compose::Warning &warning : std::as_const(project.warnings))
        run->out().error("Warning: " + warning.text());
    QJsonArray items;
    std::copy(project.objects.cbegin(), project.objects.cend(), std::back_inserter(items));
    const QJsonObject list{{"apiVersion", "v1"}, {"kind", "List"}, {"items", items}};
    const QJsonObject &shown = run->values().has("model") ? project.model : list;
    run->succeed(shown, kube::toYaml(shown).chopped(1));
    co_return {};
}

Task<> composePs(Invocation *run, compose::Project project)
{
    const QString selector = compose::kProjectLabel + u'=' + project.name;
    CommandLine line = parse({"pod", "list", "-n", project.ns, "-l", selector}, applets());
    if (run->json())
        line.values.add("json", {});
    auto *list = run->keep(std::make_unique<Invocation>(line, run->out(), &run->client()));
    QObject::connect(list, &Invocation::finished, run, &Invocation::finish);
    return fromCallback<void>([list](const auto &) { list->applet().run(*list); });
}

int replicaIndex(const Values &values, int fallback)
{
    return values.has("index") ? int(std::clamp<qint64>(values.number("index", 1), 1, INT_MAX))
                               : fallback;
}

Task<> composeExec(Invocation *run, compose::Project project)
{
    const Values &values = run->values();
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const QString service = compose::objectName(values.text("SERVICE"));
    QD_CO_TRY_ASSIGN(
        pods, co_await project::runningPods(client, project.ns, service, replicaIndex(values, 1)));
    kubeclient::ExecOptions options{service, values.all("COMMAND") + values.all("ARGS"), true};
    options.terminal =
        !values.has("no-tty") && isatty(STDIN_FILENO) != 0 && isatty(STDOUT_FILENO) != 0;
    QD_CO_TRY_ASSIGN(environment, environmentOf(values));
    if (values.has("user") || values.has("workdir") || values.has("env")) {
        QStringList words(tree::kExecCommand);
        for (const char *option : {"user", "workdir"})
            words += values.has(option) ? values.text(option) : "-";
        options.command = words << *environment << "--" << options.command;
    }
    QD_CO_TRY_ASSIGN(exitCode, co_await execInPod(run, project.ns, pods->first(), options));
    finishWithExitCode(*run, std::optional(*exitCode));
    co_return {};
}

Task<> composeCopy(Invocation *run, compose::Project project)
{
    const auto isRemote = [](const QString &path) {
        return matchesWhole(path, R"((?s)\w[\w.-]*:.+)");
    };
    QString remote = run->values().text("SOURCE");
    QString local = run->values().text("DESTINATION");
    const bool isUpload = isRemote(local);
    if (isUpload)
        remote.swap(local);
    if (!isRemote(remote) || isRemote(local) || local == u"-")
        co_return fail(code::badInput, "Expected one SERVICE:PATH and one local path");
    const project::Copy request{
        project.ns,
        compose::objectName(remote.section(u':', 0, 0)),
        remote.section(u':', 1),
        local,
        isUpload,
        run->values().has("archive"),
        replicaIndex(run->values(), 0)};
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    auto copying = project::copy(client, request, transferProgress(run));
    QD_CO_TRY_ASSIGN(warnings, co_await copying);
    printWarnings(run->out(), *warnings);
    co_return {};
}

Task<> composeLogs(Invocation *run, compose::Project project)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    kubeclient::LogOptions options{.follow = run->values().has("follow")};
    options.tailLines = int(qMin<qint64>(run->values().number("tail", -1), INT_MAX));
    kubeclient::Query query{project.ns, compose::kProjectLabel + u'=' + project.name};
    if (const QString service = run->values().text("SERVICE"); !service.isEmpty())
        query.labelSelector += u',' + compose::kServiceLabel + u'=' + compose::objectName(service);
    QD_CO_TRY_ASSIGN(pods, co_await client.list(kube::resourceOf(kube::Kind::Pod), query));
    if (pods->items.isEmpty())
        co_return fail(code::notFound, "No matching pods in the project " + project.name);
    QStringList names;
    for (const QJsonObject &pod : pods->items)
        names += kube::stringAt(pod, "metadata.name");
    co_return co_await printPodLogs(run, project.ns, names, options);
}

Result<compose::Project> loadFor(const QString &verb, compose::Options options)
{
    options.wantsOnlyName = !matchesWhole(verb, "down|config");
    if (!options.wantsOnlyName) { // objects that kubectl can apply to any cluster
        options.transfers = options.hasDockerDefaults = false;
        if (auto complete = compose::convert(options, compose::localFiles()))
            return complete;
        options.transfers = true;
    }
    auto project = compose::convert(options, compose::localFiles());
    if (!project && !std::exchange(options.hasDockerDefaults, true)) // it may need large uploads
        project = compose::convert(options, compose::localFiles());
    if (!project && verb == u"down") { // it must also work with broken files, or none
        options.wantsOnlyName = true;
        project = compose::convert(options, compose::localFiles());
    } else if (project && verb == u"config") {
        project->warnings += compose::Warning{
            project->files.value(0), 1,
            "These objects need the uploads or builds of qdctl compose up"};
    }
    return project;
}

Applet composeApplet(
    const QString &verb, Task<> (*action)(Invocation *, compose::Project), const QString &summary)
{
    Applet applet{.words = {"compose", verb}, .summary = summary};
    applet.options = {
        {"file", "FILE", "a Compose file; may be repeated", verb == u"logs" ? u'\0' : u'f'},
        singleOption("project-name", "NAME", "the project's name and namespace", u'p'),
        singleOption("namespace", "NAME", "another namespace than the project's name"),
        singleOption("kubeconfig", "FILE", "connect with this file, in place of a profile"),
        {"env-file", "FILE", "read variables from this file instead of .env"},
        {"with-profile", "NAME", "activate a Compose profile; may be repeated"}};
    applet.examples = QStringList{"qdctl compose " + verb, "qdctl compose -f shop.yaml " + verb};
    applet.needsCluster = verb != u"config";
    applet.json = verb == u"config" || verb == u"ps";
    applet.run = [verb, action](Invocation &run) {
        const auto project = loadFor(verb, composeOptions(run));
        if (!project)
            return run.fail(project.error());
        action(&run, *project).spawn(&run, [&run](const Result<void> &done) {
            done ? run.finish() : run.fail(done.error());
        });
    };
    return applet;
}

QList<Applet> composeContainerApplets()
{
    const Option index{"index", "N", "the replica, counted from 1", {}, {}, true};
    Applet exec = composeApplet("exec", composeExec, "Run a command in a service's container.");
    exec.details = "Options must precede COMMAND.";
    exec.arguments = {
        {"SERVICE", "the service"},
        {"COMMAND", "program to run"},
        {"ARGS", "arguments passed to the program", Argument::Count::Rest}};
    exec.options << index << environmentOption() << containerUserOption()
                 << singleOption("workdir", "DIR", "the working directory", u'w')
                 << Option{"no-tty", {}, "do not use a pseudo-terminal", u'T'}
                 << Option{"interactive", {}, "has no effect: input is always connected", u'i'}
                 << Option{"tty", {}, "has no effect: it is the default on a terminal", u't'};
    exec.examples =
        QStringList{"qdctl compose exec web sh", "qdctl compose exec -T db pg_dump shop"};
    exec.exits = QStringList{"N the command's exit status"};
    Applet copy = composeApplet("cp", composeCopy, "Copy files to or from a service.");
    copy.arguments = {
        {"SOURCE", "a local path, or SERVICE:PATH; DIR/. means its contents"},
        {"DESTINATION", "SERVICE:PATH, or a local path"}};
    copy.options << index << Option{"archive", {}, "keep the owners", u'a'};
    copy.examples =
        QStringList{"qdctl compose cp scan.pdf web:/consume", "qdctl compose cp web:/export ."};
    return {exec, copy};
}

} // namespace

QD_COMMAND(655)
QList<Applet> composeApplets()
{
    const QList<Option> changing{
        {"dry-run", {}, "only validate and print the changes"},
        {"wait-timeout", "SECONDS", "the maximum wait (default: 600)", {}, {}, true}};
    Applet up = composeApplet("up", composeUp, "Deploy a project and wait until it is ready.");
    up.options << changing << Option{"detach", {}, "has no effect: logs are not attached", u'd'};
    up.options << Option{"no-deps", {}, "leave the dependencies of SERVICE as they are"}
               << Option{"build", {}, "build images even if the cluster has them"}
               << Option{"no-build", {}, "do not build missing images"}
               << Option{"remove-orphans", {}, "has no effect: it is the default without SERVICE"}
               << Option{"wait", {}, "has no effect: it always waits"};
    up.options
        << Option{"pull", "POLICY", "always: follow tags", {}, {"always", "missing", "policy"}}
        << Option{"rollback", {}, "return to the last revision if this one is not healthy"}
        << Option{"backup", {}, "back up the project first"}
        << Option{"restore", {}, "as --backup --rollback, and the rollback restores that backup"};
    Applet build = composeApplet("build", composeBuild, "Build images here, and import them.");
    build.options << Option{"no-cache", {}, "do not use the builder's cache"}
                  << Option{"pull", {}, "pull newer base images"}
                  << Option{"build-arg", "NAME=VALUE", "set a build argument; may be repeated"};
    QList<Applet> all{
        up, build, composeApplet("pull", composePull, "Pull the newest images for the next up.")};
    for (const auto &[verb, summary] :
         {std::pair("restart", "Restart services as they are deployed."),
          {"stop", "Stop services, and keep them deployed."},
          {"start", "Start stopped services."}}) {
        all += composeApplet(verb, composeControl, summary);
        all.last().options += changing.last();
    }
    for (Applet &applet : all)
        applet.arguments = {{"SERVICE", "only these services", Argument::Count::Any}};
    Applet down = composeApplet("down", composeDown, "Remove a project, but keep its volumes.");
    down.options
        << changing << Option{"volumes", {}, "also delete its volumes, except external ones", u'v'}
        << Option{"directories", {}, "with -v, also delete relative directories such as ./data"};
    Applet logs = composeApplet("logs", composeLogs, "Print the logs of a project.");
    logs.arguments = {{"SERVICE", "only this service", Argument::Count::Optional}};
    logs.options << Option{"follow", {}, "keep printing new lines", u'f'}
                 << Option{"tail", "N", "start with the last N lines", u'n', {}, true};
    Applet config = composeApplet("config", composeConfig, "Print a project's Kubernetes objects.");
    config.options << Option{"model", {}, "print the merged Compose files instead"};
    return all << down << composeApplet("ps", composePs, "List the pods of a project.") << logs
               << composeContainerApplets() << config;
}

} // namespace qd::cli
