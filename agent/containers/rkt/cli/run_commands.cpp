// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/container_files.h"
#include "agent/containers/native/monitor/cgroups.h"
#include "agent/containers/rkt/cli/commands.h"
#include "agent/containers/rkt/prepare.h"
#include "agent/containers/rkt/stage1.h"

#include <QProcessEnvironment>
#include <sys/prctl.h>

namespace qd::appc {
namespace {

/// KEY=VALUE,... with only the given keys.
Result<QMap<QString, QString>> parseKeyValues(const QString &text, const QStringList &keys)
{
    QMap<QString, QString> values;
    for (const QString &part : text.split(u',')) {
        const QString key = part.section(u'=', 0, 0);
        if (!keys.contains(key) || values.contains(key))
            return invalid(
                "unknown or repeated parameter " + quoted(key) + "; expected " + keys.join(", "));
        values.insert(key, part.section(u'=', 1));
    }
    return values;
}

Result<Volume> parseVolumeOption(const QString &text)
{
    const auto values = parseKeyValues(
        "name=" + text, {"name", "kind", "source", "readOnly", "mode", "uid", "gid"});
    QD_TRY(values);
    const QString readOnly = values->value("readOnly");
    if (!matchesWhole(
            readOnly + u' ' + values->value("uid") + u' ' + values->value("gid"),
            R"((true|false)? \d{0,9} \d{0,9})"))
        return invalid("readOnly must be true or false, and uid and gid must be numbers");
    return Volume{values->value("name"),
                  values->value("kind"),
                  values->value("source"),
                  readOnly.isEmpty() ? std::nullopt : std::optional(readOnly == u"true"),
                  values->value("mode"),
                  values->value("uid").toInt(),
                  values->value("gid").toInt()};
}

Result<void> applyPodOption(PodRequest &request, const Word &word)
{
    const QString &value = word.value;
    if (word.name == u"volume") {
        QD_TRY(parseVolumeOption(value).map(
            [&](const Volume &volume) { request.manifest.volumes.append(volume); }));
    } else if (word.name == u"port") {
        const QString port = value.section(u':', -1);
        QD_TRY(require(value.contains(u':'), quoted(value) + " is not in name:port format"));
        QD_TRY(require(port.toUShort() != 0, quoted(port) + " is not a valid port number"));
        request.manifest.ports.append(
            {value.section(u':', 0, 0), port.toUShort(),
             value.count(u':') > 1 ? value.section(u':', 1, -2) : QString()});
    } else if (word.name == u"set-env") {
        QD_TRY(require(value.indexOf(u'=') > 0, "--set-env needs NAME=VALUE"));
        request.environment.append({value.section(u'=', 0, 0), value.section(u'=', 1)});
    } else if (word.name.startsWith(u"stage1-") && value != kStage1Name) {
        return fail(
            code::unsupported,
            "stage1 " + quoted(value) + " is not supported; pods run with " + kStage1Name);
    } else if (word.name == u"private-users" && value == u"true") {
        return fail(code::unsupported, "--private-users is not supported");
    }
    return {};
}

/// The images and the options that belong to them.
Result<QList<AppRequest>> parseApps(const CommandLine &line)
{
    static const QMap<QString, QString AppRequest::*> fields{
        {"signature", &AppRequest::signature},
        {"exec", &AppRequest::exec},
        {"name", &AppRequest::name}};
    QList<AppRequest> apps;
    QList<AppMount> commonMounts;
    for (const Word &word : line.words) {
        if (word.name.isEmpty()) {
            apps.append({.image = word.value, .mounts = commonMounts});
        } else if (word.name == u"mount") {
            QD_TRY_ASSIGN(values, parseKeyValues(word.value, {"volume", "target"}));
            (apps.isEmpty() ? commonMounts : apps.last().mounts)
                .append({values->value("volume"), values->value("target")});
        } else if (word.name == u"--" || fields.contains(word.name)) {
            QD_TRY(require(
                !apps.isEmpty(), "--signature, --exec, --name and -- must follow an image"));
            if (word.name == u"--")
                apps.last().arguments.append(word.value);
            else
                apps.last().*fields[word.name] = word.value;
        }
    }
    return apps;
}

Result<PodRequest> parsePodRequest(const CommandLine &line)
{
    const auto apps = parseApps(line);
    const auto policy = fetchPolicy(line);
    QD_TRY(apps);
    QD_TRY(policy);
    PodRequest request{.apps = *apps, .policy = *policy, .usesOverlay = !line.isSet("no-overlay")};
    for (const Word &word : line.words)
        QD_TRY(applyPodOption(request, word));
    const auto environment = line.isSet("inherit-env") ? QProcessEnvironment::systemEnvironment()
                                                       : QProcessEnvironment();
    for (const QString &name : environment.keys())
        request.inheritedEnvironment.append({name, environment.value(name)});
    const QString file = line.value("pod-manifest");
    if (file.isEmpty())
        return require(
                   !apps->isEmpty(), "must provide at least one image or specify the pod manifest")
            .map([&] { return request; });
    for (const char *name : {"", "volume", "mount", "port", "set-env", "inherit-env"})
        QD_TRY(require(
            line.values(name).isEmpty(),
            "--pod-manifest excludes images, volumes, ports and variables"));
    QStringList warnings;
    const auto manifest =
        readFileBytes(file, images::kMaxDocumentBytes).and_then([&](const QByteArray &text) {
            return parsePodManifest(text, &warnings);
        });
    QD_TRY(manifest);
    printWarnings(warnings);
    request.manifest = *manifest;
    return request;
}

Result<void> applyStartOptions(const CommandLine &line, PodRecord &record)
{
    const QString network =
        line.values("net").isEmpty() ? "default" : line.values("net").join(u',');
    if (!matchesWhole(network, R"(host|none|default(:IP=[\d.]+)?)"))
        return fail(
            code::unsupported,
            "network " + quoted(network) +
                " is not supported; expected default, default:IP=ADDRESS, host or none");
    record.sandbox.network = network.startsWith(u"default") ? "bridge" : network;
    record.address = network.section(u'=', 1);
    record.interactive = line.isSet("interactive");
    record.registers = line.isSet("mds-register");
    QD_TRY(require(
        !record.interactive || record.apps.size() <= 1,
        "interactive option only supports one image"));
    QD_TRY(require(
        !record.registers || network != u"none", "--mds-register does not work with --net=none"));
    QD_TRY(require(
        record.sandbox.ports.isEmpty() || network.startsWith(u"default"),
        "--port needs the default network"));
    return nativeruntime::findRunc().map([](const QString &) {});
}

/// The service whose cgroup the process is in; empty if there is none.
QString ownUnit()
{
    const std::string path =
        monitor::ownCgroup("\n0::").value_or(monitor::ownCgroup(":name=systemd:").value_or(""));
    QString unit;
    for (const QString &name : QString::fromStdString(path).split(u'/'))
        unit = name.endsWith(u".service") || name.endsWith(u".scope") ? name : unit;
    return unit.endsWith(u".service") ? unit : QString();
}

/// Stage1 is this program, started again so that it has no threads and little memory.
Result<int> startPod(const CommandLine &line, LockedPod &locked)
{
    Pod &pod = locked.pod;
    QD_TRY(applyStartOptions(line, pod.record));
    // A pod that was killed may still hold the address or the ports.
    for (Pod &other : listPods(line.settings.dataDirectory)) {
        if (const auto released = other.isLocked ? Result<void>() : releaseEndedPod(other);
            !released)
            printWarnings({"pod " + other.uuid + ": " + released.error().text()});
    }
    if (const QString path = line.value("uuid-file-save"); !path.isEmpty()) {
        QFile file(path);
        if (!file.open(QIODevice::WriteOnly | QIODevice::Unbuffered) ||
            file.write(pod.uuid.toLatin1()) < 0)
            return systemError(u"cannot write", path);
    }
    pod.record.started = QDateTime::currentDateTimeUtc();
    pod.record.pid = getpid();
    pod.record.unit = ownUnit();
    pod.record.ownsUnit = qEnvironmentVariableIntValue("SYSTEMD_EXEC_PID") == getpid();
    QD_TRY(pod.save());
    QD_TRY(pod.moveTo("run"));
    if (line.settings.debug)
        printNote(
            "Setting up stage1\nWrote filesystem to " + pod.path() + "\nPivoting to filesystem " +
            pod.path() + "\nExecing stage1");
    fcntl(locked.lock.get(), F_SETFD, 0);
    qputenv("RKT_LOCK_FD", QByteArray::number(locked.lock.get()));
    return execute(
        "/proc/self/exe", {"rkt", "stage1", "--dir", line.settings.dataDirectory, pod.uuid});
}

Result<int> runPod(const CommandLine &line)
{
    PodRecord trial{.apps = QList<AppRecord>(line.operands().size())};
    trial.sandbox.ports = line.values("port");
    QD_TRY(applyStartOptions(line, trial));
    auto locked = parsePodRequest(line).and_then(
        [&](const PodRequest &request) { return preparePod(line.settings, request); });
    QD_TRY(locked);
    return startPod(line, *locked);
}

Result<int> prepareOnly(const CommandLine &line)
{
    auto locked = parsePodRequest(line).and_then(
        [&](const PodRequest &request) { return preparePod(line.settings, request); });
    QD_TRY(locked);
    QD_TRY(locked->pod.moveTo("prepared"));
    printLine(locked->pod.uuid);
    return 0;
}

Result<int> runPrepared(const CommandLine &line)
{
    QD_TRY_ASSIGN(pod, findPod(line.settings.dataDirectory, line.value({})));
    auto lock = pod->lock();
    if (!lock || pod->phase != u"prepared" || pod->record.apps.isEmpty())
        return fail(code::conflict, "pod " + quoted(pod->uuid) + " is not prepared");
    const Fetcher fetcher(line.settings, StorePolicy::StoreOnly);
    for (const AppRecord &app : pod->record.verified ? pod->record.apps : QList<AppRecord>()) {
        for (const QString &id : app.imageIds)
            QD_TRY(fetcher.findStored(id));
    }
    LockedPod locked{*pod, std::move(*lock)};
    return startPod(line, locked);
}

Result<int> continueAsStage1(const CommandLine &line)
{
    QD_TRY_ASSIGN(pod, findPod(line.settings.dataDirectory, line.value({})));
    QD_TRY(require(pod->isRunning() && pod->record.pid == getpid(), "only rkt run starts stage1"));
    fcntl(qEnvironmentVariableIntValue("RKT_LOCK_FD"), F_SETFD, FD_CLOEXEC);
    prctl(PR_SET_NAME, "rkt");
    return runStage1(*pod);
}

Result<int> fetchImages(const CommandLine &line)
{
    const auto apps = parseApps(line);
    const auto policy = fetchPolicy(line);
    const auto lock = Store(line.settings.dataDirectory).lock(LOCK_SH);
    QD_TRY(apps);
    QD_TRY(policy);
    QD_TRY(lock);
    for (const AppRequest &app : *apps) {
        QD_TRY_ASSIGN(tree, Fetcher(line.settings, *policy).fetch(app.image, app.signature));
        printLine(tree->last().image.key(line.isSet("full") ? 64 : 32));
    }
    return 0;
}

} // namespace

QList<Subcommand> runCommands()
{
    const QString fetch = "signature store-only no-store ";
    const QString prepare =
        fetch + "volume mount port inherit-env set-env exec name pod-manifest no-overlay "
                "private-users stage1-image stage1-name stage1-path ";
    const QString start = "interactive mds-register net private-net uuid-file-save";
    return {
        {"fetch", "IMAGE...", "Fetch and verify images, and store them", fetch + "full",
         fetchImages},
        {"prepare", "[IMAGE...]", "Prepare a pod, and print its UUID", prepare + "quiet",
         prepareOnly},
        {"run", "[IMAGE...]",
         "Run images as a pod; -- starts an image's arguments, and --- ends them", prepare + start,
         runPod},
        {"run-prepared", "UUID", "Run a prepared pod", start, runPrepared},
        {"stage1", "UUID", "", {}, continueAsStage1}};
}

Result<StorePolicy> fetchPolicy(const CommandLine &line)
{
    if (line.settings.skipsSignature)
        printNote(
            line.settings.skipsTls
                ? "rkt: warning: TLS verification and signature verification has been disabled"
                : "rkt: warning: signature verification has been disabled");
    if (!line.isSet("store-only"))
        return line.isSet("no-store") ? StorePolicy::NoStore : StorePolicy::StoreFirst;
    return require(!line.isSet("no-store"), "both --store-only and --no-store specified").map([] {
        return StorePolicy::StoreOnly;
    });
}

tl::unexpected<Error> execute(const QString &program, const QStringList &arguments)
{
    std::vector<std::string> strings = nativeruntime::toStdStrings(arguments);
    std::vector<char *> pointers(strings.size() + 1);
    std::ranges::transform(
        strings, pointers.begin(), [](std::string &string) { return string.data(); });
    execv(QFile::encodeName(program), pointers.data());
    return systemError(u"cannot run", program);
}

} // namespace qd::appc
