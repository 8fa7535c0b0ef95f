// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/pod_plan.h"

#include "agent/containers/service/syntax.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/unitfile/process_flags.h"

#include <QJsonArray>
#include <QVersionNumber>

namespace qd::appc {
namespace {

/// Zero if it is absent.
Result<qint64> isolatorAmount(const QJsonValue &value, bool isCpu, const QString &acVersion)
{
    if (value.isUndefined() || value.isNull())
        return 0;
    const QString text = value.toVariant().toString();
    const bool isMillicores = matchesWhole(text, R"(\d+)") &&
                              QVersionNumber::fromString(acVersion) < QVersionNumber(0, 7);
    const auto milli = kube::parseMilli(text.endsWith(u'K') ? text.chopped(1) + u'k' : text);
    if (!milli || *milli <= 0)
        return invalid("invalid quantity " + quoted(text));
    return isCpu && !isMillicores ? *milli : std::max<qint64>(*milli / 1000, 1);
}

Result<void> applyResource(AppRecord &record, const Isolator &isolator, const QString &acVersion)
{
    constexpr qint64 maxMillicores = 1'000'000'000;
    const bool isCpu = isolator.name == u"resource/cpu";
    const auto request = isolatorAmount(isolator.value[u"request"], isCpu, acVersion);
    const auto limit = isolatorAmount(isolator.value[u"limit"], isCpu, acVersion);
    QD_TRY(request);
    QD_TRY(limit);
    QD_TRY(require(*request > 0 || *limit > 0, "it has neither a request nor a limit"));
    QD_TRY(require(*limit == 0 || *request <= *limit, "its request exceeds its limit"));
    if (isCpu) {
        record.cpuRequestMillicores = std::min(*request, maxMillicores);
        record.launch.limits.cpuMillicores = std::min(*limit, maxMillicores);
    } else {
        record.memoryRequestBytes = *request;
        record.launch.limits.memoryBytes = *limit;
    }
    return {};
}

/// Returns whether the isolator is supported.
Result<bool> applyIsolator(AppRecord &record, const Isolator &isolator, const QString &acVersion)
{
    nativeruntime::Process &process = record.launch.process;
    if (isolator.name == u"resource/cpu" || isolator.name == u"resource/memory")
        return applyResource(record, isolator, acVersion).map([] { return true; });
    if (isolator.name == u"os/linux/no-new-privileges") {
        process.noNewPrivileges = isolator.value.toBool();
        return isolator.value.isBool() ? Result<bool>(true) : invalid("it must be true or false");
    }
    const bool retains = isolator.name == u"os/linux/capabilities-retain-set";
    if (!retains && isolator.name != u"os/linux/capabilities-remove-set")
        return false;
    QD_TRY(require(isolator.value[u"set"].isArray(), "it needs a list named set"));
    if (retains)
        process.capabilities.clear();
    for (const auto &item : isolator.value[u"set"].toArray()) {
        const QString name = item.toString();
        QD_TRY(require(
            name == name.toUpper() && unitfile::capabilityFrom(name).has_value(),
            "unknown capability " + quoted(name)));
        process.capabilities.removeAll(name);
        if (retains)
            process.capabilities.append(name);
    }
    return true;
}

/// A second isolator of one kind is refused, because it could undo the first.
Result<void>
applyIsolators(AppRecord &record, const App &app, const QString &acVersion, QStringList &warnings)
{
    QMap<QString, QString> namesByKind;
    for (const Isolator &isolator : app.isolators) {
        const auto applied = applyIsolator(record, isolator, acVersion);
        if (!applied)
            return fail(applied.error().during("invalid isolator " + isolator.name));
        const QString kind = QString(isolator.name).replace("-remove-set", "-retain-set");
        if (!*applied)
            warnings.append("ignoring the unsupported isolator " + isolator.name);
        else if (namesByKind.contains(kind))
            return invalid(
                "the isolator " + isolator.name + " conflicts with the earlier " +
                namesByKind[kind]);
        namesByKind.insert(kind, isolator.name);
    }
    QStringList added = record.launch.process.capabilities;
    for (const QString &name : nativeruntime::defaultCapabilities())
        added.removeAll(name);
    if (!added.isEmpty())
        warnings.append(
            "app " + quoted(record.name) +
            " gets capabilities beyond the defaults: " + added.join(", "));
    return {};
}

Result<QList<nativeruntime::Mount>>
planAppMounts(const PodManifest &pod, const PodApp &member, const App &app)
{
    QMap<QString, nativeruntime::Mount> mounts; // a directory sorts before its subdirectories
    QList<AppMount> wanted = member.mounts;
    for (const MountPoint &point : app.mountPoints)
        wanted.append({point.name, {}, point.name});
    for (qsizetype i = 0; i < wanted.size(); ++i) {
        const AppMount &mount = wanted.at(i);
        const auto point = std::ranges::find_if(app.mountPoints, [&](const MountPoint &each) {
            return each.name == mount.mountPoint || each.path == mount.path;
        });
        const bool isDeclared = point != app.mountPoints.end();
        QD_TRY_ASSIGN(
            target, containers::parsePath(isDeclared ? point->path : mount.path, "mount path"));
        const bool isExplicit = i < member.mounts.size();
        if (mounts.contains(*target) && !isExplicit)
            continue;
        if (mounts.contains(*target) || *target == u"/")
            return invalid("cannot mount volume " + quoted(mount.volume) + " on " + *target);
        const auto volume = std::ranges::find(pod.volumes, mount.volume, &Volume::name);
        if (volume == pod.volumes.end())
            return invalid("no volume named " + quoted(mount.volume));
        mounts[*target] = {
            volume->kind == u"host" ? volume->source : volume->name, *target,
            volume->readOnly.value_or(isDeclared && point->readOnly)};
    }
    return mounts.values();
}

} // namespace

void supplyMountPoints(
    PodManifest &pod, PodApp &member, App &app, bool isDockerImage, QStringList &warnings)
{
    const auto hasVolume = [&pod](const QString &name) {
        return std::ranges::count(pod.volumes, name, &Volume::name) > 0;
    };
    for (const MountPoint &point : QList(app.mountPoints)) {
        const auto mountsIt = [&point](const AppMount &mount) {
            return mount.mountPoint == point.name || mount.path == point.path;
        };
        if (hasVolume(point.name) || std::ranges::any_of(member.mounts, mountsIt))
            continue;
        warnings.append(
            "no volume specified for mount point " + quoted(point.name) + " of app " +
            quoted(member.name) + "; its data is deleted when the pod is garbage-collected");
        if (isDockerImage && !member.readOnlyRootFS) {
            app.mountPoints.removeIf(
                [&point](const auto &each) { return each.name == point.name; });
            continue;
        }
        QString name = member.name + u'-' + point.name;
        while (hasVolume(name))
            name += u"-implicit";
        pod.volumes.append({name, QStringLiteral("empty")});
        member.mounts.append({name, point.path});
    }
}

Result<AppRecord> planApp(
    const PodManifest &pod, const PodApp &member, const App &app, const QString &acVersion,
    QStringList &warnings)
{
    if (app.exec.isEmpty())
        return invalid("app " + quoted(member.name) + " has no exec; specify one with --exec");
    const auto directory = containers::parsePath(u'/' + app.workingDirectory, "working directory");
    const auto mounts = planAppMounts(pod, member, app);
    QD_TRY(directory);
    QD_TRY(mounts);
    // Old versions of runc leak descriptors of host directories (CVE-2024-21626).
    QD_TRY(require(!directory->startsWith(u"/proc/"), "workingDirectory is below /proc"));
    QStringList environment{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"};
    for (const NameValue &variable : app.environment)
        environment.append(variable.name + u'=' + variable.value);
    AppRecord record{.name = member.name};
    record.launch.process = {
        .arguments = app.exec,
        .environment = nativeruntime::mergeEnvironment(
            environment, {"AC_APP_NAME=" + member.name, "container=rkt"}),
        .workingDirectory = *directory,
        .capabilities = nativeruntime::defaultCapabilities(),
        .groups = app.supplementaryGIDs};
    record.launch.mounts = *mounts;
    record.launch.readOnlyRoot = member.readOnlyRootFS;
    for (const EventHandler &handler : app.eventHandlers)
        (handler.name == u"pre-start" ? record.preStart : record.postStop) = handler.exec;
    QD_TRY(applyIsolators(record, app, acVersion, warnings));
    for (const Port &port : app.ports) {
        for (int i = 0; port.socketActivated && i < std::max(port.count, 1); ++i) {
            if (record.sockets.size() == kMaxPodPorts || !matchesWhole(port.protocol, "tcp|udp"))
                return invalid("an app can have at most 256 activated ports, each tcp or udp");
            record.sockets.append({port.name, port.protocol, port.port + i});
        }
    }
    return record;
}

Result<QStringList> planPorts(const PodManifest &pod)
{
    QStringList published;
    for (const ExposedPort &exposed : pod.ports) {
        QList<Port> declared;
        for (const PodApp &member : pod.apps)
            declared += member.app.value_or(App()).ports;
        declared.removeIf([&exposed](const Port &port) { return port.name != exposed.name; });
        if (declared.size() != 1)
            return invalid(
                "port " + quoted(exposed.name) + " is declared by " +
                (declared.isEmpty() ? "no app" : "several apps"));
        const Port &port = declared.first();
        for (qint64 i = 0; i < std::max(port.count, 1); ++i) {
            published.append(
                (exposed.hostIP.isEmpty() ? QString() : exposed.hostIP + u':') +
                QStringLiteral("%1:%2/").arg(exposed.hostPort + i).arg(port.port + i) +
                port.protocol);
            QD_TRY(containers::parsePort(published.last()));
            QD_TRY(require(published.size() <= kMaxPodPorts, "more than 256 published ports"));
        }
    }
    return published;
}

} // namespace qd::appc
