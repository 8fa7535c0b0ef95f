// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/launch.h"

#include "agent/containers/service/syntax.h"
#include "shared/base/invalid.h"

#include <QDir>
#include <QHash>
#include <QJsonArray>
#include <algorithm>
#include <cstring>

namespace qd::nativeruntime {
namespace {

constexpr qsizetype kHostnameIdLength = 12;

QStringList imageStrings(const QJsonObject &image, const char *key)
{
    QStringList out;
    const QJsonArray values = image.value(QLatin1String(key)).toArray();
    for (const auto &value : values)
        out.append(value.toString());
    return out;
}

QString orImageValue(const QString &requested, const QJsonObject &image, const char *key)
{
    return requested.isEmpty() ? image.value(QLatin1String(key)).toString() : requested;
}

Result<Process>
planProcess(const api::ContainerRun &request, const QJsonObject &image, const QString &hostname)
{
    Process process;
    process.arguments = request.entrypoint.value_or(imageStrings(image, "Entrypoint"));
    if (process.arguments == QStringList{QString()})
        process.arguments.clear();
    // The image's Cmd holds arguments for the image's own entrypoint.
    const bool usesImageCommand = request.command.isEmpty() && !request.entrypoint;
    process.arguments += usesImageCommand ? imageStrings(image, "Cmd") : request.command;
    if (process.arguments.value(0).isEmpty())
        return invalid(
            QStringLiteral("No command to run in image %1; specify one.").arg(request.image));
    const QStringList defaults{
        QStringLiteral("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"),
        QStringLiteral("HOSTNAME=") + hostname};
    process.environment =
        mergeEnvironment(defaults, imageStrings(image, "Env") + request.environment);
    const auto directory = containers::parsePath(
        u'/' + orImageValue(request.workingDirectory, image, "WorkingDir"),
        QStringLiteral("working directory"));
    QD_TRY(directory);
    // Old versions of runc leak descriptors of host directories (CVE-2024-21626).
    if (directory->startsWith(u"/proc/"))
        return containers::invalidValue(
            QStringLiteral("working directory"), *directory, QStringLiteral("it is below /proc"));
    process.workingDirectory = *directory;
    process.user = orImageValue(request.user, image, "User");
    process.capabilities = defaultCapabilities();
    return process;
}

Result<QList<Mount>> planMounts(const QStringList &volumes, const QJsonObject &image)
{
    QList<Mount> mounts;
    const auto isMounted = [&mounts](const QString &target) {
        return std::ranges::any_of(mounts, [&](const Mount &one) { return one.target == target; });
    };
    for (const QString &text : volumes) {
        QD_TRY_ASSIGN(volume, containers::parseVolume(text));
        if (isMounted(volume->target))
            return containers::invalidValue(
                QStringLiteral("volume"), text, QStringLiteral("another one has the same path"));
        mounts.append({volume->source, volume->target, volume->readOnly});
    }
    const QStringList declared = image.value(QLatin1String("Volumes")).toObject().keys();
    if (declared.size() > kMaxImageVolumes)
        return fail(
            code::limit,
            QStringLiteral("The image declares more than %1 volumes.").arg(kMaxImageVolumes));
    for (const QString &path : declared) {
        QD_TRY_ASSIGN(target, containers::parsePath(u'/' + path, QStringLiteral("image volume")));
        if (*target != u"/" && !isMounted(*target))
            mounts.append({{}, *target, false});
    }
    // A directory sorts before its subdirectories, so it does not hide them.
    std::ranges::sort(mounts, {}, &Mount::target);
    return mounts;
}

Result<Limits> planLimits(const api::ContainerRun &request)
{
    if (request.memoryBytes != 0 && request.memoryBytes < kMinMemoryBytes)
        return fail(code::badInput, QStringLiteral("The minimum memory limit is 6 MiB."));
    if (request.cpuMillicores != 0 && request.cpuMillicores < kMinCpuMillicores)
        return fail(code::badInput, QStringLiteral("The minimum CPU limit is 0.01 cores."));
    return Limits{request.memoryBytes, request.cpuMillicores, request.maxProcesses};
}

} // namespace

QStringList defaultCapabilities()
{
    return QStringLiteral("CAP_AUDIT_WRITE CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID "
                          "CAP_KILL CAP_MKNOD CAP_NET_BIND_SERVICE CAP_NET_RAW CAP_SETFCAP "
                          "CAP_SETGID CAP_SETPCAP CAP_SETUID CAP_SYS_CHROOT")
        .split(u' ');
}

Result<Launch>
planLaunch(const api::ContainerRun &request, const QJsonObject &image, const QString &hostname)
{
    QD_TRY_ASSIGN(process, planProcess(request, image, hostname));
    QD_TRY_ASSIGN(mounts, planMounts(request.volumes, image));
    QD_TRY_ASSIGN(limits, planLimits(request));
    const QString signalName = image.value(QLatin1String("StopSignal")).toString();
    const auto stopSignal = signalName.isEmpty() ? Result<int>(SIGTERM) : parseSignal(signalName);
    QD_TRY(stopSignal);
    return Launch{
        .process = *process,
        .mounts = *mounts,
        .limits = *limits,
        .readOnlyRoot = request.readOnly,
        .restartPolicy = request.restart.isEmpty() ? QStringLiteral("no") : request.restart,
        .stopSignal = *stopSignal,
        .slice = QStringLiteral("machine.slice")};
}

Result<SandboxSpec>
planSandbox(const api::ContainerRun &request, const QString &id, const QString &nodeHostname)
{
    SandboxSpec spec{request.network, request.hostname, request.ports};
    if (spec.network.isEmpty())
        spec.network = QStringLiteral("bridge");
    if (spec.network != u"bridge" && !spec.ports.isEmpty())
        return fail(code::badInput, QStringLiteral("Publishing a port needs the bridge network."));
    if (spec.hostname.isEmpty())
        spec.hostname = spec.network == u"host" ? nodeHostname : id.left(kHostnameIdLength);
    return spec;
}

Process planExec(const Process &main, const api::ContainerExec &request)
{
    Process process = main;
    process.arguments = request.command;
    const QStringList defaults =
        request.terminal ? QStringList{QStringLiteral("TERM=xterm")} : QStringList();
    process.environment = mergeEnvironment(defaults, main.environment + request.environment);
    if (!request.user.isEmpty())
        process.user = request.user;
    return process;
}

QStringList mergeEnvironment(const QStringList &base, const QStringList &overrides)
{
    QStringList merged;
    QHash<QString, qsizetype> positions;
    for (const QString &variable : base + overrides) {
        const qsizetype equals = variable.indexOf(u'=');
        if (equals <= 0)
            continue; // Docker reads a name without a value as "unset"
        const QString name = variable.left(equals);
        if (const auto known = positions.constFind(name); known != positions.constEnd()) {
            merged[*known] = variable;
        } else {
            positions.insert(name, merged.size());
            merged.append(variable);
        }
    }
    return merged;
}

Result<int> parseSignal(const QString &text)
{
    QString name = text.toUpper();
    if (name.startsWith(u"SIG"))
        name.remove(0, 3);
    for (int number = 1; number <= SIGRTMAX; ++number) {
        QStringList names{QString::number(number)};
        if (const char *abbreviation = sigabbrev_np(number))
            names.append(QLatin1String(abbreviation));
        if (number >= SIGRTMIN) {
            names.append(QStringLiteral("RTMIN+%1").arg(number - SIGRTMIN));
            names.append(QStringLiteral("RTMAX-%1").arg(SIGRTMAX - number));
        }
        if (names.contains(name) || names.contains(name + QStringLiteral("+0")) ||
            names.contains(name + QStringLiteral("-0")))
            return number;
    }
    return containers::invalidValue(
        QStringLiteral("StopSignal of the image"), text, QStringLiteral("no such signal"));
}

} // namespace qd::nativeruntime
