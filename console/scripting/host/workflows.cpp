// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/workflows.h"

#include "console/client/applications/applications.h"
#include "console/client/deploy/deployment.h"
#include "console/client/deploy/editing.h"
#include "console/client/deploy/logins.h"
#include "console/client/deploy/project_origin.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "console/client/doctor/bundle.h"
#include "console/client/doctor/examine.h"
#include "console/client/project/project.h"
#include "console/client/provision/run.h"
#include "console/client/session/user_profiles.h"
#include "console/scripting/host/script_engine.h"
#include "console/scripting/host/script_system.h"
#include "shared/base/invalid.h"
#include "shared/os/home_directory.h"

#include <QDirIterator>
#include <QUrl>

namespace qd::scripting {
namespace {

using kube::stringAt;
using kube::stringsAt;

/// Without the fields that only steer this deployment, a request is the Deploy dialog's input.
deploy::Application applicationOf(const QString &source, QJsonObject request)
{
    const QList<QJsonObject> objects = kube::objectsAt(request, "objects");
    for (const char *option :
         {"objects", "plan", "rollBack", "backUp", "restoreData", "pull", "timeout"})
        request.remove(QLatin1String(option));
    return {
        request.value("namespace").toString("default"), stringAt(request, "name"), source, objects,
        request};
}

Task<QJsonObject>
carryOut(session::Client &session, deploy::Plan plan, QJsonObject request, compose::Project project)
{
    static const QStringList verbs{"create", "update", "replace", "unchanged", "delete", "keep"};
    const deploy::Application &app = plan.application;
    QJsonArray changes;
    for (const deploy::Change &change : std::as_const(plan.changes))
        changes += QJsonObject{
            {"object", deploy::nameOf(change.object)}, {"action", verbs[change.action]}};
    QJsonObject reply{{"key", QString(app.ns + u'/' + app.name)}, {"changes", changes}};
    if (!request.value("plan").toBool()) {
        const kubeclient::Client client(kubeclient::sessionTransport(session));
        const deploy::Options options{
            .rollsBack = request.value("rollBack").toBool(true),
            .pullsNewest = request.value("pull").toBool(),
            .backsUp = request.value("backUp").toBool(),
            .restoresData = request.value("restoreData").toBool(),
            .timeoutSeconds = int(qBound(1.0, request.value("timeout").toDouble(600), 86'400.0))};
        auto uploading = project::upload(client, project, plan, {});
        QD_CO_TRY_ASSIGN(rest, co_await uploading);
        const bool isHelm = app.source == u"helm";
        if (isHelm)
            QD_CO_TRY(co_await deploy::prepareHelm(client, app));
        auto running =
            isHelm
                ? deploy::runHelmDeployment(session, *rest, deploy::helmUpgrade(app), options, {})
                : deploy::runDeployment(client, *rest, options, {});
        QD_CO_TRY_ASSIGN(ended, co_await running);
        QD_CO_TRY(deploy::outcomeOf(*ended));
        plan.warnings += rest->warnings + ended->notes;
        reply["revision"] = ended->revision;
    }
    reply["warnings"] = QJsonArray::fromStringList(plan.warnings);
    co_return reply;
}

Task<QJsonObject>
deployApplication(deploy::Application app, QJsonObject request, session::Client &session)
{
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    auto planning =
        app.source == u"helm" ? deploy::planHelm(session, app) : deploy::plan(client, app);
    QD_CO_TRY_ASSIGN(plan, co_await planning);
    auto running = carryOut(session, *plan, request, {});
    co_return co_await running;
}

/// The project with Docker's defaults and with those of 0.2. At least one is valid.
Task<QJsonObject> deployProject(
    Result<compose::Project> current, Result<compose::Project> former, QJsonObject request,
    session::Client &session)
{
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    const compose::Project &named = current ? *current : *former;
    QD_CO_TRY_ASSIGN(isNew, co_await deploy::hasDockerDefaults(client, named.ns, named.name));
    QD_CO_TRY_ASSIGN(converted, *isNew ? current : former);
    QD_CO_TRY_ASSIGN(doubts, co_await deploy::checkOrigin(client, *converted));
    // A Dockerfile would run programs on this machine, so only earlier builds are used.
    auto building = project::build(&session, *converted, {.dryRun = true}, {});
    QD_CO_TRY_ASSIGN(project, co_await building);
    for (const compose::Build &each : project->builds)
        QD_CO_TRY(require(
            each.image != each.repository,
            each.service + " has no image; run qdctl compose build first"));
    deploy::Application app = applicationOf("compose", request);
    app.ns = project->ns;
    app.name = project->name;
    app.objects = deploy::objectsWithOrigin(*project);
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, app));
    const QJsonObject last = history->value(0).application.input;
    for (const QString &kept : QStringList{"domain", "service", "domains", "logins"}) {
        if (last.contains(kept) && !request.contains(kept == u"logins" ? kept : "domains"))
            app.input[kept] = last[kept];
    }
    QD_CO_TRY(deploy::addLogins(app));
    QD_CO_TRY_ASSIGN(
        notes, deploy::domainsOf(app).isEmpty() ? Result<QStringList>() : deploy::addDomain(app));
    auto plan = co_await deploy::plan(client, app);
    QD_CO_TRY(plan);
    plan->warnings += *doubts + *notes;
    for (const compose::Warning &warning : project->warnings)
        plan->warnings += warning.text();
    co_return co_await carryOut(session, *plan, request, *project);
}

Result<Workflow> prepareCompose(QJsonObject request, ScriptSystem &system)
{
    const auto permit = [&system](const QString &path) {
        return system.permitPath(kRead, resolvePath(path));
    };
    const QFileInfo file(stringAt(request, "file"));
    const bool isOnDisk = !file.filePath().isEmpty();
    if (isOnDisk) {
        QD_TRY(permit(file.isDir() ? file.filePath() : file.path()));
        request["file"] = file.absoluteFilePath();
    }
    auto source = deploy::composeSource(request);
    QD_TRY(source);
    Result<QString> permitted; // the converter may turn a denial into a warning
    if (isOnDisk) {
        QD_TRY_ASSIGN(variables, deploy::parseVariables(request, "variables"));
        source->options.environment = *variables; // without those of this process
        source->options.transfers = true;
        source->files.read = [&, read = source->files.read](const QString &path, qsizetype limit) {
            permitted = permitted ? permit(path) : permitted;
            return permitted.and_then([&](const QString &) { return read(path, limit); });
        };
    }
    const auto project = compose::convert(source->options, source->files);
    QD_TRY(permitted);
    source->options.hasDockerDefaults = false;
    auto former = compose::convert(source->options, source->files);
    if (!permitted)
        former = fail(permitted.error());
    if (!former)
        QD_TRY(project);
    for (const compose::Upload &upload : project.value_or(compose::Project()).uploads)
        QD_TRY(permit(upload.source));
    return Workflow(std::bind_front(deployProject, project, former, request));
}

Result<Workflow> prepareChart(const QJsonObject &request, ScriptSystem &system)
{
    const QString chart = stringAt(request, "chart");
    if (chart.contains(u':')) {
        const QUrl url(chart);
        QD_TRY(system.permitHost(url, url.scheme() == u"http" ? 80 : 443));
    }
    // As helm decides. Any other name is in a repository that the user has added.
    if (const QString path = chart.trimmed(); QFileInfo::exists(path)) {
        QD_TRY(system.permitPath(kRead, resolvePath(path)));
        QDirIterator entries(
            path, QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot,
            QDirIterator::Subdirectories | QDirIterator::FollowSymlinks); // as helm does
        while (entries.hasNext())
            QD_TRY(system.permitPath(kRead, resolvePath(entries.next())));
    }
    return Workflow(std::bind_front(deployApplication, applicationOf("helm", request), request));
}

Task<QJsonObject> provisionMachines(
    provision::Request wish, QJsonObject request, ScriptOptions options, session::Client &session)
{
    const auto profiles = std::make_shared<session::UserProfiles>(options.config);
    if (const auto own = profiles->choose(options.profile);
        own && !wish.founds() && wish.via.isEmpty())
        wish.via = own->via;
    const ssh::Prompter refuse = [](const ssh::Prompt &, QObject *context,
                                    const ssh::PromptDone &done) {
        QTimer::singleShot(0, context, [done] {
            done(fail(
                code::denied, "A script cannot prompt; use an SSH agent, or the options "
                              "acceptNewHostKeys and sudoPassword"));
        });
    };
    const provision::SshOptions ssh{
        request.value("acceptNewHostKeys").toBool(), stringAt(request, "sudoPassword").toUtf8(),
        stringAt(request, "identityFile")};
    provision::Run run(
        wish, {profiles, refuse, provision::sshLogin(refuse, ssh)},
        wish.founds() ? nullptr : &session);
    auto running = request.value("plan").toBool() ? run.check() : run.apply();
    const Result<void> result = co_await running;
    QJsonArray names;
    QJsonArray warnings;
    QString errors;
    for (const provision::Machine &machine : run.plan().machines) {
        names += machine.name();
        for (const QString &warning : machine.warnings)
            warnings += QString(machine.name() + ": " + warning);
        if (!machine.error.isEmpty())
            errors += u'\n' + machine.name() + ": " + machine.error;
    }
    if (!result)
        co_return fail(result.error().code, result.error().text() + errors);
    co_return QJsonObject{{"machines", names}, {"warnings", warnings}};
}

Result<Workflow> prepareProvisioning(
    const QString &verb, const QJsonObject &request, ScriptSystem &system,
    const ScriptOptions &options)
{
    const qsizetype action =
        QStringList{"create", "add", "replace", "upgrade", "reset", "restore"}.indexOf(verb);
    QD_TRY(require(action >= 0, "Unknown action " + verb));
    QD_TRY_ASSIGN(
        target, api::fromCbor<api::BackupTarget>(
                    QCborMap::fromJsonObject(request["backupTarget"].toObject())));
    const provision::Request wish{
        .action = provision::Action(action),
        .machines = stringsAt(request, "machines"),
        .workers = stringsAt(request, "workers"),
        .name = stringAt(request, "name"),
        .packages = stringAt(request, "packages"),
        .keyFile = stringAt(request, "keyFile"),
        .version = stringAt(request, "version"),
        .user = stringAt(request, "user"),
        .via = stringAt(request, "via"),
        .minimal = request["minimal"].toBool(),
        .force = request["force"].toBool(),
        .backupTarget = *target,
        .backupId = stringAt(request, "backupId"),
        .holds = request["holds"].toBool()};
    QD_TRY(require(!wish.machines.isEmpty() || !wish.workers.isEmpty(), "Name the machines"));
    for (const QString &host :
         wish.machines + wish.workers + wish.via.split(u',', Qt::SkipEmptyParts))
        QD_TRY(system.permitHost(QUrl("ssh://" + host.section(u'=', 0, 0).section(u'@', -1)), 22));
    const QString packages = provision::isRepository(wish.packages) ? QString() : wish.packages;
    for (const QString &path : {packages, wish.keyFile, stringAt(request, "identityFile")}) {
        if (!path.isEmpty())
            QD_TRY(system.permitPath(kRead, resolvePath(expandHome(path))));
    }
    QD_TRY(provision::validate(wish));
    return Workflow(std::bind_front(provisionMachines, wish, request, options));
}

Task<QJsonObject> examine(doctor::Scope scope, QString bundle, session::Client &session)
{
    QD_CO_TRY_ASSIGN(report, co_await doctor::examineCluster(session, scope));
    QJsonObject reply = report->toJson();
    if (!bundle.isEmpty()) {
        QD_CO_TRY_ASSIGN(gaps, co_await doctor::writeBundle(session, *report, bundle));
        reply["warnings"] = QJsonArray::fromStringList(*gaps);
    }
    co_return reply;
}

} // namespace

bool isChangingWorkflow(const QString &name, const QJsonObject &request)
{
    for (const applications::Operation &operation : applications::operations()) {
        if (name == QStringLiteral("apps.") + operation.name)
            return operation.isChange;
    }
    // The doctor starts pods, and even a plan stores the host keys that it accepts.
    return name == u"doctor" || !request["plan"].toBool() || request["acceptNewHostKeys"].toBool();
}

Result<Workflow> prepareWorkflow(
    const QString &name, const QJsonObject &request, ScriptSystem &system,
    const ScriptOptions &options)
{
    const QString verb = name.section(u'.', 1);
    if (name == u"compose.up")
        return prepareCompose(request, system);
    if (name == u"helm.upgrade")
        return prepareChart(request, system);
    if (name == u"apps.deploy")
        return Workflow(
            std::bind_front(deployApplication, applicationOf("manifests", request), request));
    if (name.startsWith(u"apps."))
        return Workflow(
            [=](session::Client &client) { return applications::call({client}, verb, request); });
    if (name.startsWith(u"provision."))
        return prepareProvisioning(verb, request, system, options);
    QD_TRY(require(name == u"doctor", "Unknown call " + name));
    const QString file = stringAt(request, "bundle");
    QD_TRY_ASSIGN(
        bundle, file.isEmpty() ? Result<QString>() : system.permitPath(kWrite, resolvePath(file)));
    const doctor::Scope scope{stringsAt(request, "nodes"), request["all"].toBool()};
    return Workflow(std::bind_front(examine, scope, *bundle));
}

} // namespace qd::scripting
