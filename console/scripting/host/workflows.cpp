// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/workflows.h"

#include "console/client/api/consent.h"
#include "console/client/app_methods/applications.h"
#include "console/client/app_sources/bundle.h"
#include "console/client/app_sources/fields.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_transfers/one_off.h"
#include "console/client/app_transfers/project.h"
#include "console/client/compose/loader.h"
#include "console/client/doctor/bundle.h"
#include "console/client/doctor/examine.h"
#include "console/client/provision/run.h"
#include "console/client/session/user_profiles.h"
#include "console/scripting/host/script_engine.h"
#include "console/scripting/host/script_system.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/os/home_directory.h"
#include "shared/os/paths.h"
#include "shared/os/system.h"
#include "shared/protocol/api/consent_methods.h"
#include "shared/protocol/application/form.h"

#include <QDirIterator>
#include <QUrl>

namespace qd::scripting {
namespace {

using kube::stringAt;
using kube::stringsAt;

QString namespaceIn(const QJsonObject &request)
{
    return request.value("namespace").toString("default");
}

Task<QJsonObject>
carryOut(session::Client &session, definition::Proposal proposal, QJsonObject request)
{
    deploy::Plan &plan = proposal.plan;
    static const QStringList verbs{"create", "update", "replace", "unchanged", "delete", "keep"};
    const deploy::Application &app = plan.application;
    QJsonArray changes;
    for (const deploy::Change &change : std::as_const(plan.changes))
        changes += QJsonObject{
            {"object", deploy::nameOf(change.object)}, {"action", verbs[change.action]}};
    QJsonObject reply{{"key", QString(app.ns + u'/' + app.name)}, {"changes", changes}};
    QJsonArray summary;
    for (const definition::SummaryLine &line : std::as_const(proposal.summary))
        summary += line.text();
    reply["summary"] = summary;
    if (!request.value("plan").toBool()) {
        const kubeclient::Client client(kubeclient::sessionTransport(session));
        const deploy::Options options{
            .rollsBack = request.value("rollBack").toBool(true),
            .pullsNewest = request.value("pull").toBool(),
            .backsUp = request.value("backUp").toBool(),
            .restoresData = request.value("restoreData").toBool(),
            .timeoutSeconds = int(qBound(1.0, request.value("timeout").toDouble(600), 86'400.0)),
            .upgradesDatabase = request.value("upgrade").toBool()};
        if (request.value("acceptChanges").toBool())
            proposal.needsConsent.clear();
        auto running = definition::execute({.client = client, .helm = &session}, proposal, options);
        QD_CO_TRY_ASSIGN(ended, co_await running);
        QD_CO_TRY(deploy::outcomeOf(*ended));
        plan.warnings += ended->notes;
        reply["revision"] = ended->revision;
    }
    reply["warnings"] = QJsonArray::fromStringList(plan.warnings);
    co_return reply;
}

Task<QJsonObject> deployChart(QJsonObject request, session::Client &session)
{
    const deploy::Application release{
        namespaceIn(request), stringAt(request, "name"), "helm", {}, request};
    QD_CO_TRY_ASSIGN(proposal, co_await definition::proposeChart(session, release));
    co_return co_await carryOut(session, *proposal, request);
}

Task<QJsonObject> deployObjects(QJsonObject request, session::Client &session)
{
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    auto draft = co_await definition::open(client, namespaceIn(request), stringAt(request, "name"));
    QD_CO_TRY(draft);
    draft->definition.source = {"manifests"};
    draft->definition.objects = kube::objectsAt(request, "objects");
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(client, *draft));
    co_return co_await carryOut(session, *proposal, request);
}

/// Rejects a path on a Windows server, which even a look at would contact without --allow-net.
Result<void> checkInspectable(const QString &path)
{
    if (os::kHasWindowsFiles && QDir::fromNativeSeparators(path).startsWith(u'/'))
        QD_TRY(resolvePath(path));
    return {};
}

/// Lets a conversion read only what `permit` allows.
struct ReadGuard {
    std::function<Result<QString>(const QString &path)> permit;
    Result<QString> permitted = {}; ///< the converter may turn a denial into a warning

    /// The guard must outlive the result.
    definition::ComposeInput around(definition::ComposeInput input)
    {
        input.files.read = [this, read = input.files.read](const QString &path, qsizetype limit) {
            permitted = permitted ? permit(path) : permitted;
            return permitted.and_then([&](const QString &) { return read(path, limit); });
        };
        input.files.info = [info = input.files.info](const QString &path) {
            return checkInspectable(path) ? info(path) : compose::FileInfo();
        };
        return input;
    }
    Result<void> check(const compose::Project &project) const
    {
        QD_TRY(permitted);
        for (const compose::Upload &upload : project.uploads)
            QD_TRY(permit(upload.source));
        return {};
    }
};

/// For the client's thread, which cannot prompt.
Result<QString> permitReadable(const QStringList &readable, const QString &path)
{
    QD_TRY_ASSIGN(resolved, resolvePath(path));
    if (!allowsPath(readable, *resolved))
        return fail(code::denied, "Permission denied; the script needs --allow-read=" + *resolved);
    return resolved;
}

/// Stored variables may lead to other files than the script's thread has asked for.
Task<QJsonObject> deployProject(
    definition::ComposeInput given, QStringList readable, QJsonObject request,
    session::Client &session)
{
    ReadGuard guard{std::bind_front(permitReadable, readable)};
    const definition::ComposeInput input = guard.around(given);
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    auto draft = co_await definition::open(client, input);
    if (draft) {
        constexpr auto coverage = definition::Coverage::Everything;
        definition::takeSettings(draft->definition.settings, request, coverage);
        QD_CO_TRY(definition::takeDomainOptions(draft->definition.settings, request, coverage));
        draft = co_await definition::withCompose(client, *draft, input);
    }
    QD_CO_TRY(guard.check(draft ? *draft->project : compose::Project()));
    QD_CO_TRY(draft);
    draft->warnings += draft->doubts;
    // A Dockerfile would run programs on this machine.
    QD_CO_TRY_ASSIGN(built, co_await definition::withBuiltImages(session, *draft));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(client, *built));
    co_return co_await carryOut(session, *proposal, request);
}

Result<Workflow> prepareCompose(const QJsonObject &request, ScriptSystem &system, bool isDryRun)
{
    ReadGuard guard{
        [&system](const QString &path) { return system.permitPath(kRead, resolvePath(path)); }};
    const QFileInfo file(stringAt(request, "file"));
    QD_TRY(checkInspectable(file.filePath()));
    const bool isOnDisk = !file.filePath().isEmpty();
    if (isOnDisk)
        QD_TRY(guard.permit(file.isDir() ? file.filePath() : file.path()));
    auto input = definition::composeInputOf(request);
    QD_TRY(input);
    input->setBy = definition::setter::kScript;
    if (isOnDisk) {
        QD_TRY_ASSIGN(
            variables, definition::parseVariables(stringAt(request, "variables"), "variables"));
        input->options.environment = *variables; // without those of this process
        input->ambient.clear();
    }
    compose::Options options = input->options;
    const compose::Files files = guard.around(*input).filesFor(options);
    const auto project = compose::convert(options, files);
    QD_TRY(guard.check(project.value_or(compose::Project())));
    options.isPortable = true;
    // In a real run, another Kubernetes or stored variables may cure an error.
    if (isDryRun && !compose::convert(options, files))
        QD_TRY(project);
    return Workflow(std::bind_front(deployProject, *input, system.permissions().read, request));
}

Task<definition::Draft> openDeployed(session::Client &session, QString name, QString service)
{
    const applications::ShowRequest request{name, service};
    auto showing = applications::kShow({session}, request);
    QD_CO_TRY_ASSIGN(app, co_await showing);
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    co_return co_await definition::open(
        client, stringAt(*app, "namespace"), stringAt(*app, "name"));
}

Task<QJsonObject> exportApplication(QString name, QString directory, session::Client &session)
{
    QD_CO_TRY_ASSIGN(draft, co_await openDeployed(session, name, QString()));
    QD_CO_TRY_ASSIGN(warnings, definition::writeBundle(draft->definition, directory));
    co_return QJsonObject{
        {"message", QString("Exported to " + directory)},
        {"warnings", QJsonArray::fromStringList(*warnings)}};
}

Task<QJsonObject>
importApplication(QStringList readable, QJsonObject request, session::Client &session)
{
    ReadGuard guard{std::bind_front(permitReadable, readable)};
    const definition::BundleAccess access{
        [&guard](const QString &path) { return guard.permit(path).map([](const QString &) {}); },
        std::bind_front(&ReadGuard::around, &guard)};
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    auto reading = definition::readBundle(
        client, stringAt(request, "directory"), stringAt(request, "namespace"),
        request.value("share").toBool(), access);
    auto draft = co_await reading;
    const bool isProject = draft && draft->project;
    QD_CO_TRY(guard.check(isProject ? *draft->project : compose::Project()));
    if (isProject)
        draft = co_await definition::withBuiltImages(session, *draft);
    QD_CO_TRY(draft);

    draft->isImport = true;
    if (!draft->stored.source.kind.isEmpty() && !request.value("replace").toBool())
        co_return fail(
            code::conflict,
            draft->definition.key() + " exists; set replace to replace its source and settings");
    auto proposal = co_await definition::propose(client, *draft);
    QD_CO_TRY(proposal);
    QD_CO_TRY_ASSIGN(unserved, co_await definition::domainWarnings(session, *proposal));
    proposal->plan.warnings += *unserved;
    co_return co_await carryOut(session, *proposal, request);
}

/// Starts the pod of a one-off command in a deployed Compose project. Its output waits for the
/// caller, who must attach to the pod, and then remove it.
Task<QJsonObject> startOneOff(QJsonObject request, session::Client &session)
{
    const QString service = stringAt(request, "service");
    auto draft = co_await openDeployed(session, stringAt(request, "name"), service);
    QD_CO_TRY(draft);
    QD_CO_TRY(require(
        draft->definition.source.kind == u"compose",
        draft->definition.key() + " is not a Compose project; use exec"));
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(client, *draft));
    QList<QJsonObject> objects;
    for (const deploy::Change &change : std::as_const(proposal->plan.changes)) {
        if (change.action < deploy::Change::Delete)
            objects += change.object;
    }

    project::OneOff command{compose::objectName(service)};
    command.name = command.service + "-run-" + randomHex(3);
    command.command = stringsAt(request, "command");
    command.environment = stringsAt(request, "environment");
    command.user = stringAt(request, "user");
    command.directory = stringAt(request, "workdir");
    if (request.contains(u"entrypoint"))
        command.entrypoint = stringsAt(request, "entrypoint");

    QD_CO_TRY_ASSIGN(input, definition::storedInput(draft->definition.source));
    QD_CO_TRY(definition::convertCompose(*draft, *input));
    for (const QString &key : draft->project->model["services"].toObject().keys()) {
        if (compose::objectName(key) == command.service)
            project::completeFromFiles(command, *draft->project, key);
    }

    QD_CO_TRY_ASSIGN(pod, co_await project::createOneOff(client, objects, command));
    const QDeadlineTimer deadline(applications::kDefaultTimeout * 1000LL);
    if (const auto started = co_await project::awaitOneOff(client, *pod, deadline); !started) {
        QD_CO_TRY(co_await project::removeAndWait(client, QList<QJsonObject>(1, *pod)));
        co_return fail(started.error());
    }
    co_return QJsonObject{
        {"pod", command.name},
        {"namespace", draft->definition.ns},
        {"container", command.service},
        {"attach", kube::kFirstAttachCommand}};
}

Result<Workflow>
prepareOperation(const QString &verb, const QJsonObject &request, ScriptSystem &system)
{
    const QString directory = stringAt(request, "directory");
    if (verb == u"deploy")
        return Workflow(std::bind_front(deployObjects, request));
    if (verb == u"run")
        return Workflow(std::bind_front(startOneOff, request));
    if (verb == u"export") {
        QD_TRY_ASSIGN(target, system.permitPath(kWrite, resolvePath(directory)));
        return Workflow(std::bind_front(exportApplication, stringAt(request, "name"), *target));
    }
    if (verb == u"import") {
        QD_TRY_ASSIGN(source, system.permitPath(kRead, resolvePath(directory)));
        QD_TRY(require(QFileInfo(*source).isDir(), directory + " is not a directory"));
        return Workflow(std::bind_front(importApplication, system.permissions().read, request));
    }
    for (const applications::Operation *operation : applications::operations()) {
        if (verb == QLatin1String(operation->name))
            QD_TRY(applications::checkRequest(*operation, request));
    }
    QJsonObject permitted = request;
    if (verb == u"dump" || verb == u"load") {
        const QString path = stringAt(request, "file");
        QD_TRY(require(!path.isEmpty(), "Name the file of the dump"));
        QD_TRY_ASSIGN(file, system.permitPath(verb == u"dump" ? kWrite : kRead, resolvePath(path)));
        permitted["file"] = *file;
    }
    return Workflow([=](session::Client &client) {
        return applications::callByName({client}, verb, permitted);
    });
}

Result<Workflow> prepareChart(const QJsonObject &request, ScriptSystem &system)
{
    const QString chart = stringAt(request, "chart");
    QD_TRY(checkInspectable(chart.trimmed()));
    if (chart.contains(u':') && !(os::kHasWindowsFiles && os::hasDrive(chart))) {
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
    return Workflow(std::bind_front(deployChart, request));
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
    const auto approves = [&run, isGiven = request.value(api::kConsentField).toBool()] {
        return session::requireConsent(run.plan().losses(), isGiven, session::ConsentBy::Option);
    };
    auto running = request.value("plan").toBool() ? run.check() : run.apply(approves);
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
        .holds = request["holds"].toBool(),
        .mesh = stringAt(request, "mesh")};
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

bool writesFiles(const QString &name)
{
    return name == u"apps.export" || name == u"apps.dump";
}

bool isChangingWorkflow(const QString &name, const QJsonObject &request)
{
    if (writesFiles(name))
        return false;
    for (const applications::Operation *operation : applications::operations()) {
        if (name == QStringLiteral("apps.") + operation->name)
            return operation->isChange() && !request["plan"].toBool();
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
        return prepareCompose(request, system, options.dryRun);
    if (name == u"helm.upgrade")
        return prepareChart(request, system);
    if (name.startsWith(u"apps."))
        return prepareOperation(verb, request, system);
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
