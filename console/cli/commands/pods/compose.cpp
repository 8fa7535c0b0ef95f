// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/compose_command.h"
#include "console/cli/core/compose_words.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/pod_streams.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_transfers/selection.h"
#include "console/client/compose/loader.h"
#include "console/client/compose/merged_file.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/formats/kube/yaml.h"
#include "shared/formats/tree/tool.h"
#include "shared/os/libc/libc.h"
#include "shared/protocol/application/domains.h"

#include <QDir>

namespace qd::cli {
namespace {

/// With the routes of x-quarterdeck-domains.
Result<QJsonObject> objectListOf(Invocation &run, compose::Project project)
{
    definition::Definition routed{
        .ns = project.ns, .name = project.name, .objects = project.objects};
    QD_TRY_ASSIGN(domains, definition::declaredDomains(project.model));
    routed.source = {.kind = "compose", .domains = *domains};
    definition::settleDomains(routed);
    QD_TRY_ASSIGN(warnings, definition::addDomains(project.objects, routed));
    printWarnings(run.out(), *warnings);
    QJsonArray items;
    for (QJsonObject &object : project.objects) {
        kube::setAt(object, "metadata.namespace", project.ns);
        items += object;
    }
    return QJsonObject{{"apiVersion", "v1"}, {"kind", "List"}, {"items", items}};
}

Task<> composeConfig(Invocation *run, compose::Project project)
{
    for (const compose::Warning &warning : std::as_const(project.warnings))
        run->out().error("Warning: " + warning.text());
    const Values &values = run->values();
    if (values.has("services") || values.has("volumes") || values.has("images")) {
        const QJsonObject section =
            kube::objectAt(project.model, values.has("volumes") ? "volumes" : "services");
        for (const QString &key : section.keys()) {
            const QString name = values.has("images") ? section[key]["image"].toString() : key;
            if (!name.isEmpty())
                run->out().line(visible(name));
        }
        co_return {};
    }
    QD_CO_TRY_ASSIGN(list, objectListOf(*run, project));
    if (values.has("quiet"))
        co_return {};
    run->out().makePrivate(); // the variables are filled in
    const QJsonObject file = values.has("format") ? compose::mergedFileOf(project) : project.model;
    if (values.text("format") == u"json")
        run->out().json(file);
    else if (values.has("format") || values.has("model"))
        run->succeed(file, kube::toYaml(file).chopped(1));
    else
        run->succeed(*list, compose::withMergedFile(kube::toYaml(*list).chopped(1), project));
    co_return {};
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
    options.terminal = !values.has("no-tty") && libc::isTerminal(stdin) && libc::isTerminal(stdout);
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
        return matchesWhole(path, R"((?s)\w[\w.-]*:.+)") && !QDir::isAbsolutePath(path);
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
        QDir::fromNativeSeparators(local),
        isUpload,
        run->values().has("archive"),
        replicaIndex(run->values(), 0)};
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    auto copying = project::copy(client, request, transferProgress(run));
    QD_CO_TRY_ASSIGN(warnings, co_await copying);
    printWarnings(run->out(), *warnings);
    co_return {};
}

Result<compose::Project> loadFor(const QString &verb, compose::Options options)
{
    if (matchesWhole(verb, "ls|version"))
        return compose::Project();
    options.wantsOnlyName = !matchesWhole(verb, "down|config");
    if (!options.wantsOnlyName) { // objects that kubectl can apply to any cluster
        options.transfers = false;
        options.isPortable = true;
        if (auto complete = compose::convert(options, compose::localFiles()))
            return complete;
        options.transfers = true;
    }
    auto project = compose::convert(options, compose::localFiles());
    if (!project && std::exchange(options.isPortable, false)) // it may need large uploads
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

/// A mistyped cluster must not send the command to the default one.
Result<void> checkProfiles(const Invocation &run)
{
    const Values &values = run.values();
    if (!run.applet().needsCluster || values.has("kubeconfig"))
        return {};
    for (const QString &name : values.all(kComposeProfiles)) {
        if (!composeOptions(run).profiles.contains(name))
            return fail(
                code::notFound,
                "Unknown profile \"" + name + "\": no cluster and no service has it");
    }
    return {};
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

Applet composeApplet(
    const QString &verb, ComposeAction action, const QString &summary, const QList<Option> &options)
{
    Applet applet{.words = {"compose", verb}, .summary = summary};
    applet.arguments = {{"SERVICE", "only these services", Argument::Count::Any}};
    for (Option option : composeProjectOptions()) {
        if (std::ranges::count(options, option.letter, &Option::letter) > 0) // as in logs -f
            option.letter = {};
        applet.options += option;
    }
    applet.options += options;
    applet.examples = QStringList{"qdctl compose " + verb, "qdctl compose -f shop.yaml " + verb};
    applet.json = false;
    applet.run = [verb, action](Invocation &run) {
        const auto project =
            checkProfiles(run).and_then([&] { return loadFor(verb, composeOptions(run)); });
        if (!project)
            return run.fail(project.error());
        action(&run, *project).spawn(&run, [&run](const Result<void> &done) {
            done ? run.finish() : run.fail(done.error());
        });
    };
    return applet;
}

Option composeWaitOption()
{
    return {"wait-timeout", "SECONDS", "the maximum wait (default: 600)", {}, {}, true};
}

Option composeConsentOption()
{
    return {"accept-changes", {}, "consent to what a project of an earlier release did not have"};
}

Option composeInPlaceOption()
{
    return {"in-place", {}, "on a node: mount the directories themselves; backups lack them"};
}

Option composeStopOption()
{
    return {"timeout", "SECONDS", "replaces the services' stop_grace_period", u't', {}, true};
}

Result<compose::Project> loadComposeFiles(const Invocation &run)
{
    return loadFor("config", composeOptions(run));
}

QStringList namedServices(const Invocation &run)
{
    QStringList names;
    for (const QString &key : run.values().all("SERVICE"))
        names += compose::objectName(key);
    return names;
}

Task<DeployedServices> readDeployedServices(Invocation *run, compose::Project project)
{
    return readDeployedServices(run, std::move(project), namedServices(*run));
}

Task<DeployedServices>
readDeployedServices(Invocation *run, compose::Project project, QStringList wanted)
{
    using kube::Kind;
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const kubeclient::Query query{project.ns, compose::kProjectLabel + u'=' + project.name};
    DeployedServices deployed;
    QStringList known;
    for (const Kind kind : {Kind::Deployment, Kind::Job, Kind::Pod}) {
        QD_CO_TRY_ASSIGN(listing, co_await client.list(kube::resourceOf(kind), query));
        deployed.revision = listing->resourceVersion.toLongLong();
        for (const QJsonObject &object : listing->items) {
            known += kube::stringMapAt(object, "metadata.labels")
                         .value(kube::kOneOffLabel, project::serviceOf(object));
            if (!wanted.isEmpty() && !wanted.contains(known.last()))
                continue;
            if (kind == Kind::Pod)
                deployed.pods += object;
            else
                deployed.workloads.insert(kube::stringAt(object, "metadata.name"), object);
        }
    }
    known.removeDuplicates();
    for (const QString &name : std::as_const(wanted)) {
        if (!known.contains(name) &&
            !loadComposeFiles(*run).value_or(compose::Project()).services.contains(name))
            co_return fail(
                code::notFound, "Unknown service \"" + name + "\". Deployed: " + known.join(", "));
    }
    co_return deployed;
}

QD_COMMAND(655)
QList<Applet> composeApplets()
{
    const Option dryRun{"dry-run", {}, "only validate and print the changes"};
    const Option quiet{"quiet", {}, "has no effect", u'q'};
    const QList<Option> creating{
        dryRun,
        composeWaitOption(),
        composeInPlaceOption(),
        {"build", {}, "build images even if the cluster has them"},
        {"no-build", {}, "do not build missing images"},
        {"pull", "POLICY", "always: follow tags", {}, {"always", "missing", "policy"}},
        composeConsentOption(),
        {"no-recreate", {}, "do not change the services that are deployed"},
        {"remove-orphans", {}, "remove services that are not in the files, also with SERVICE"},
        {"yes", {}, "do not ask for confirmation", u'y'}};
    const QList<Option> starting{
        composeStopOption(),
        {"detach", {}, "do not follow the output of SERVICE", u'd'},
        {"wait", {}, "the same; it always waits"},
        {"attach", "SERVICE", "follow its output, also in a script; may be repeated"},
        {"no-deps", {}, "leave the dependencies of SERVICE as they are"},
        {"no-start", {}, "the same as compose create"},
        {"force-recreate", {}, "replace the pods of unchanged services too"},
        {"scale", "SERVICE=N", "set a service's replicas; may be repeated"},
        {"rollback", {}, "return to the last revision if this one is not healthy"},
        {"backup", {}, "back up the project first"},
        {"upgrade",
         {},
         "convert PostgreSQL's data for a new major version; no rollback after that"},
        {"restore", {}, "as --backup --rollback, and the rollback restores that backup"}};
    Applet config = composeApplet(
        "config", composeConfig, "Print a project's Kubernetes objects.",
        {{"model", {}, "print the merged Compose files instead"},
         {"format", "NAME", "print one Compose file instead", {}, {"yaml", "json"}},
         {"services", {}, "print only the names of the services"},
         {"volumes", {}, "print only the names of the volumes"},
         {"images", {}, "print only the images"},
         {"quiet", {}, "only validate", u'q'}});
    config.arguments.clear();
    config.needsCluster = false;
    config.json = true;
    const QList<Applet> changing{
        composeApplet(
            "up", composeUp, "Deploy a project and wait until it is ready.", creating + starting),
        composeApplet("create", composeUp, "Deploy the missing services, stopped.", creating),
        composeApplet(
            "build", composeBuild, "Build images here, and import them.",
            {{"no-cache", {}, "do not use the builder's cache"},
             {"pull", {}, "pull newer base images"},
             {"build-arg", "NAME=VALUE", "set a build argument; may be repeated"},
             {"with-dependencies", {}, "also build the dependencies of SERVICE"},
             quiet}),
        composeApplet(
            "pull", composePull, "Pull the newest images for the next up.",
            {{"include-deps", {}, "also pull for the dependencies of SERVICE"},
             {"ignore-buildable", {}, "leave out the services that have a build"},
             {"ignore-pull-failures", {}, "only warn about an image that cannot be pulled"},
             {"policy", "POLICY", "missing: do not follow tags", {}, {"always", "missing"}},
             quiet}),
        composeApplet(
            "down", composeDown, "Remove a project, but keep its volumes.",
            {dryRun,
             composeWaitOption(),
             composeStopOption(),
             {"volumes", {}, "also delete its volumes, except external ones", u'v'},
             {"directories", {}, "with -v, also delete relative directories such as ./data"},
             {"remove-orphans", {}, "has no effect: it is the default without SERVICE"},
             {"rmi", "WHICH", "only warns that images are kept", {}, {"all", "local"}},
             consentOption()})};
    return changing + composeContainerApplets() << config;
}

} // namespace qd::cli
