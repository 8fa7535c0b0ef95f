// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/sharing.h"
#include "console/client/compose/workload.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_marks.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_restarts.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/os/file_status.h"
#include "shared/os/paths.h"
#include "shared/os/system.h"
#include "shared/os/text_file.h"

#include <QDateTime>
#include <QDir>

namespace qd::compose {
namespace {

const QString kPastedDirectory = QStringLiteral("/pasted/compose/project");

/// On Windows, ./Data and ./data are one directory, but they would be two in the project's claim.
/// `spellings` has the paths so far, with their parents, by their folded case.
void checkSpelling(Context &context, const Value &source, Variables &spellings)
{
    if (!os::isWindowsPath(context.directory))
        return;
    for (QString path = projectPath(context, source); path.contains(u'/');
         path.truncate(path.lastIndexOf(u'/'))) {
        const QString other = std::exchange(spellings[path.toCaseFolded()], path);
        if (!other.isEmpty() && other != path)
            context.reject(
                source, "Another mount has " + other.section(u'/', 1) + " for " +
                            path.section(u'/', 1) + "; use the same case in both");
    }
}

Survey surveyOf(Context &context, const Value &model)
{
    Survey survey;
    survey.hasFullHostnames = usesFullHostnames(context, model);
    survey.inPlaceNode = inPlaceNodeOf(context);
    survey.hasNodeData = !survey.inPlaceNode.isEmpty();
    QMap<QString, size_t> members; // by network
    size_t withNetwork = 0;
    Variables spellings;
    for (const auto &[key, service] : model["services"].map()) {
        withNetwork += service["network_mode"] ? 0 : 1;
        members["default"] += service["networks"] || service["network_mode"] ? 0 : 1;
        for (const auto &network : service["networks"].map())
            ++members[network.first];
        for (const auto &[name, how] : service["depends_on"].map()) {
            survey.needed.insert(name);
            if (how["condition"].accept("service_healthy"))
                survey.checked.insert(name);
            if (how["condition"].accept("service_completed_successfully"))
                survey.awaited.insert(name);
        }
        for (const QString &lender : service["volumes_from"].texts())
            survey.lenders.insert(lender.section(u':', 0, 0));
        for (const QString &link : service["links"].texts())
            survey.linkAliases[link.section(u':', 0, 0)] += link.section(u':', -1);
        for (const Value &mount : service["volumes"].list()) {
            ++survey.volumeMounts[mount["source"].text()];
            if (mount["type"].text() != u"bind")
                continue;
            checkSpelling(context, mount["source"], spellings);
            const QString path = mount["source"].text();
            const bool isWritable = !context.flag(mount["read_only"]);
            if (projectPath(context, mount["source"]).isEmpty())
                survey.hasNodeData |= isWritable || !kube::composepod::isSystemPath(path);
            else if (isWritable)
                survey.writablePaths.insert(path);
        }
    }
    if (context.options.isPortable && model["networks"] && !members.values().contains(withNetwork))
        context.warn(model["networks"], "Networks are not isolated: all services reach each other");
    return survey;
}

/// How often a service that fails is started again; none: without a limit.
std::optional<qint64> maxRetriesOf(Workload &w, const Value &restart)
{
    if (!restart.scalar.startsWith(u"on-failure"))
        return 0;
    const qint64 count = w.context.number(
        w.service["deploy"]["restart_policy"]["max_attempts"],
        restart.scalar.section(u':', 1).toInt());
    return count > 0 ? std::optional(count) : std::nullopt;
}

void addSettingsGuard(Workload &w)
{
    using namespace kube::composepod;
    const QJsonObject guard{{"name", kSettingsGuard}};
    if (w.annotations.contains(kSeccompProfile) || w.container.contains(u"lifecycle") ||
        std::ranges::any_of(kRuntimeOptions, [&w](auto key) { return w.options.contains(key); }))
        append(w.container, "envFrom", QJsonObject{{"configMapRef", guard}});
}

/// Adds the Deployment or Job, and returns its kind.
QString addController(Workload &w, QJsonObject object)
{
    const Value &service = w.service;
    const Value &restart =
        service["deploy"]["restart_policy"]["condition"].otherwise(service["restart"]);
    restart.accept(R"(no|none|false|on-failure(:\d{1,6})?)");
    service["deploy"]["mode"].accept("replicated");
    const bool isServer = restart.accept("always|unless-stopped|any") || service["ports"] ||
                          service["expose"] || service["healthcheck"];
    const bool isAwaited = w.survey.awaited.contains(w.key);
    const qint64 replicas =
        w.context.number(service["deploy"]["replicas"].otherwise(service["scale"]), 1);
    // A database often has only a command and a volume, and a Job is not restarted after a crash.
    const bool isAlone = !service["volumes"] && !w.survey.needed.contains(w.key);
    const bool mayEnd =
        (isAlone && (service["command"] || service["entrypoint"])) || restart.accept("no");
    const bool isJob = isAwaited || (mayEnd && !isServer && replicas == 1);
    QJsonObject spec{{isJob ? "parallelism" : "replicas", replicas}};
    const auto retries = maxRetriesOf(w, restart);
    if (!isJob && retries > 0)
        w.context.warn(restart, w.key + " is restarted after every failure, without this limit");
    if (isJob) {
        spec["backoffLimit"] = retries.value_or(std::numeric_limits<qint32>::max());
        w.pod["restartPolicy"] = retries ? "Never" : "OnFailure";
        if (!isAwaited)
            kube::setEntry(object, "metadata.annotations", kMayKeepRunning, "true");
    } else {
        kube::setAt(spec, "selector.matchLabels", w.labels());
        kube::setAt(spec, "strategy.type", "Recreate"); // two versions must not share a volume
        const bool restarts =
            restart ? restart.accept("always|unless-stopped|any") : bool(service["ports"]);
        kube::setEntry(
            object, "metadata.annotations", kube::composepod::kRestart,
            restarts ? "always" : "on-failure");
        if (const Value &order = service["deploy"]["update_config"]["order"]; w.context.expect(
                order, order.accept("start-first|stop-first"), "start-first or stop-first"))
            kube::setEntry(
                object, "metadata.annotations", "quarterdeck/update-order", order.text());
    }
    if (isJob && !w.survey.checked.contains(w.key))
        w.options.remove(u"healthcheck");
    // Even if it is empty, it replaces the pods of an earlier release, which may have resolved
    // names to pods' addresses. A Job would run again.
    if (!isJob || !w.options.isEmpty())
        w.annotations[kube::composepod::kOptions] = jsonText(w.options);
    if (jsonText(w.options).size() > kube::composepod::kMaxOptionsLength)
        w.context.reject(
            service,
            w.key + " has more than 4 KiB of mount options, gateway names and fixed addresses");
    append(w.pod, "containers", w.container);
    const QJsonObject metadata{{"labels", w.labels()}, {"annotations", w.annotations}};
    spec["template"] = QJsonObject{{"metadata", metadata}, {"spec", w.pod}};
    object["spec"] = spec;
    w.addObject(isJob ? "Job" : "Deployment", w.name, object);
    return isJob ? "Job" : "Deployment";
}

/// Converts its dependencies first. Returns KIND/NAME, which is empty while it is in progress.
QString convertService(Context &context, Survey &survey, const Value &model, const QString &key)
{
    if (!survey.converted.try_emplace(key).second || context.error)
        return survey.converted[key];
    Workload workload{context, survey, model, model["services"][key], key, objectName(key)};
    QStringList conditions;
    QStringList restartCauses;
    for (const auto &[name, how] : workload.service["depends_on"].map()) {
        const Value &other = model["services"][name];
        if (context.flag(how["required"], true) && !other)
            context.reject(how, name + " is undefined or in an inactive profile");
        const bool mustStart = !how["condition"] || how["condition"].accept("service_started");
        how["restart"].accept("false");
        if (!context.isPortable && context.flag(how["restart"]))
            restartCauses += objectName(name);
        if (!other)
            continue;
        // Without a health check or an end to wait for, a started service is ready.
        const bool isEarly = mustStart && (other["healthcheck"] || survey.awaited.contains(name));
        conditions +=
            convertService(context, survey, model, name) + (isEarly ? "=started" : "=ready");
        if (conditions.last().startsWith(u'='))
            context.reject(how, "Circular dependency between " + key + " and " + name);
    }
    if (context.error)
        return {};
    convertContainer(workload);
    convertHooks(workload);
    convertNodeAccess(workload);
    convertHardware(workload);
    convertStorage(workload);
    placeWithHolders(workload);
    convertPlacement(workload);
    convertNetwork(workload);
    addSettingsGuard(workload);
    QJsonObject object;
    if (!conditions.isEmpty())
        kube::setEntry(object, "metadata.annotations", kDependsOn, conditions.join(u','));
    if (!restartCauses.isEmpty())
        kube::setEntry(
            object, "metadata.annotations", kube::composepod::kRestartsWith,
            restartCauses.join(u','));
    return survey.converted[key] = addController(workload, object) + u'/' + workload.name;
}

} // namespace

void append(QJsonObject &object, std::string_view path, const QJsonValue &value)
{
    kube::setAt(object, path, kube::arrayAt(object, path) + value);
}

QString jsonText(const QJsonObject &object)
{
    return QString::fromUtf8(kube::toCompactJson(object));
}

void Workload::addObject(const QString &kind, const QString &id, QJsonObject object)
{
    if (!survey.taken.insert(kind + u'/' + id).second)
        context.reject(service, "Two services would share the name " + id + "; rename one");
    object["apiVersion"] =
        Variables{
            {"Deployment", "apps/v1"}, {"Job", "batch/v1"}, {"Ingress", "networking.k8s.io/v1"}}
            .value(kind, "v1");
    object["kind"] = kind;
    kube::setAt(object, "metadata.name", id);
    kube::setAt(object, "metadata.namespace", context.project.ns);
    kube::setEntry(object, "metadata.labels", kProjectLabel, context.project.name);
    kube::setEntry(object, "metadata.labels", kServiceLabel, name);
    if (!context.isPortable)
        addMarks(object);
    if (survey.hasFullHostnames && matchesWhole(kind, "Deployment|Job|PersistentVolumeClaim"))
        kube::setEntry(object, "metadata.annotations", kube::composepod::kFullHostnames, "true");
    context.project.objects += object;
}

QString Workload::addSecret(const QString &suffix, const QJsonObject &data, QJsonObject secret)
{
    secret["data"] = data;
    addObject("Secret", name + u'-' + suffix, secret);
    // Short, so that it is of little use for guessing a password.
    annotations["quarterdeck/checksum-" + suffix] = sha256Hex(kube::toCompactJson(data)).left(6);
    return name + u'-' + suffix;
}

const Value &Workload::definition(const QString &section, const Value &reference)
{
    if (!model[section].map().contains(reference.text()))
        context.reject(reference, reference.text() + " is not defined in the top-level " + section);
    return model[section][reference.text()];
}

Files localFiles()
{
    const auto info = [](const QString &path) {
        const QFileInfo file(path);
        const int mode = os::modeForNode(path);
        if (os::kHasWindowsFiles) {
            using enum os::FileStatus::Kind;
            const QString target = file.isSymbolicLink() || file.isJunction()
                                       ? os::resolveLinks(path).value_or(path)
                                       : path;
            const auto [kind, size, modifiedNs] = os::statusOf(target).value_or(os::FileStatus());
            return FileInfo{
                kind == File, kind == Directory, (mode & 0100) != 0, size, modifiedNs / 1'000'000};
        }
        return FileInfo{
            file.isFile(),
            file.isDir(),
            file.isExecutable(),
            file.size(),
            file.lastModified().toMSecsSinceEpoch(),
            file.exists() ? mode : -1,
            file.ownerId(),
            file.groupId()};
    };
    const auto list = [](const QString &path) -> Result<QStringList> {
        if (!QDir(path).isReadable())
            return fail(code::io, "Cannot read the directory " + path);
        return QDir(path).entryList(QDir::AllEntries | QDir::Hidden | QDir::NoDotAndDotDot);
    };
    return {info, list, readFileBytes};
}

Files pastedFiles(const QString &text, Options &options)
{
    options.directory = kPastedDirectory;
    options.files = QStringList{"compose.yaml"};
    QString variables; // a name alone takes its value from the options
    for (const QString &name : options.environment.keys())
        variables += name + u'\n';
    const Variables contents{
        {kPastedDirectory + "/compose.yaml", text}, {kPastedDirectory + "/.env", variables}};
    const auto read = [contents](const QString &path, qsizetype maxBytes) -> Result<QByteArray> {
        const QString name = QDir(kPastedDirectory).relativeFilePath(path);
        if (!contents.contains(path))
            return fail(code::notFound, "Pasted text has no " + name + "; deploy from a file");
        if (contents[path].size() > maxBytes)
            return fail(code::limit, name + " is larger than " + formatSize(maxBytes));
        return contents[path].toUtf8();
    };
    return {
        [contents](const QString &path) { return FileInfo{contents.contains(path)}; },
        [](const QString &) { return QStringList(); }, read};
}

Result<QList<Variable>> variablesOf(const Options &options, const Files &files)
{
    Context context{options, files};
    context.references.emplace();
    mergeFiles(context, locateProject(context));
    if (context.error)
        return fail(*context.error);
    context.references->remove("COMPOSE_PROJECT_NAME");
    for (Variable &variable : *context.references) {
        if (context.variables.contains(variable.name) &&
            !options.environment.contains(variable.name)) {
            variable.defaultValue = context.variables[variable.name];
            variable.hasDefault = true;
        }
    }
    return context.references->values();
}

Result<Project> convert(const Options &options, const Files &files)
{
    if (options.wantsOnlyName && !options.name.isEmpty()) {
        const QString name = objectName(options.name);
        return Project{.name = name, .ns = options.ns.isEmpty() ? name : options.ns};
    }
    Context context{options, files};
    const QStringList paths = locateProject(context);
    if (context.project.isNamedByDirectory && context.directory == kPastedDirectory)
        context.reject({}, "The application needs a name");
    context.project.files = paths;
    Value model = options.wantsOnlyName ? Value() : loadProject(context, paths);
    context.project.model = model.toJson().toObject();
    resolveBoundVolumes(context, model);
    Survey survey = surveyOf(context, model);
    for (const auto &service : model["services"].map())
        convertService(context, survey, model, service.first);
    if (!context.isPortable)
        convertRoutes(context, survey, model);
    pinClaims(context, survey);
    annotateClaims(context, survey, model);
    model["name"].text();
    for (const char *section : {"networks", "volumes", "secrets", "configs"}) {
        for (const auto &[name, defined] : model[section].map()) {
            if (defined.readAs == Value::Kind::Null && name != u"default")
                defined.isHandled = true; // unused
            defined["name"].text();
            defined["driver"].accept("local|bridge|overlay");
            defined["external"].accept("false");
        }
    }
    for (const auto &[key, volume] : model["volumes"].map()) {
        if (volume["external"].accept("(?i)true|yes|on|y"))
            context.project.externalClaims +=
                objectName(volume["name"] ? volume["name"].scalar : key);
    }
    auditSettings(context, model);
    if (context.isPortable && !context.project.warnings.isEmpty())
        context.warn(
            model,
            "These objects are for any Kubernetes. For uploads, devices and Traefik's routes "
            "on Quarterdeck, set \"x-quarterdeck-portable: false\" at the top level");
    if (context.error)
        return fail(*context.error);
    return context.project;
}

} // namespace qd::compose
