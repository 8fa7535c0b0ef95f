// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/request_checks.h"

#include "agent/containers/service/syntax.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QSet>

namespace qd::containers {
namespace {

constexpr qsizetype kMaxImageLength = 512;
constexpr qsizetype kMaxHostnameLength = 64;
constexpr qsizetype kMaxGeneratedStemLength = 40;
/// Docker's minimums, applied to both runtimes.
constexpr qint64 kMinMemoryBytes = 6 * 1024 * 1024;
constexpr qint64 kMinMillicores = 10;
constexpr qint64 kMaxMemoryBytes = qint64(1) << 50;
constexpr qint64 kMaxMillicores = 8'192'000;
constexpr qint64 kMaxProcesses = 4 * 1024 * 1024; ///< PID_MAX_LIMIT

Result<void> firstError(std::initializer_list<Result<void>> checks)
{
    const auto *const failed = std::ranges::find(checks, false, &Result<void>::has_value);
    return failed == checks.end() ? Result<void>() : *failed;
}

Result<void> checkChoice(const QString &what, const QString &value, const QStringList &choices)
{
    if (choices.contains(value))
        return {};
    return invalidValue(what, value, "expected one of " + choices.join(QLatin1String(", ")));
}

/// An empty value becomes the first choice.
Result<void> choose(const QString &what, QString &value, const QStringList &choices)
{
    if (value.isEmpty())
        value = choices.first();
    return checkChoice(what, value, choices);
}

Result<void> checkLimit(const QString &what, qint64 value, qint64 min, qint64 max, const char *unit)
{
    if (value == 0 || (value >= min && value <= max))
        return {};
    return invalidValue(
        what, QString::number(value),
        QStringLiteral("expected %1 to %2 %3, or 0 for no limit").arg(min).arg(max).arg(unit));
}

Result<void> checkCount(const QString &what, const QStringList &list)
{
    if (list.size() <= kMaxListEntries)
        return {};
    return invalid(QStringLiteral("Too many entries in the %1: %2; the limit is %3.")
                       .arg(what)
                       .arg(list.size())
                       .arg(kMaxListEntries));
}

/// The words may be secret, so errors do not quote them.
Result<void> checkWords(const QString &what, const QStringList &words)
{
    QD_TRY(checkCount(what, words));
    for (const QString &word : words) {
        if (word.contains(QChar()))
            return fail(code::badInput, QStringLiteral("The %1 has a NUL character.").arg(what));
        if (word.toUtf8().size() > kMaxArgumentBytes)
            return invalid(QStringLiteral("An entry of the %1 is 128 KiB or longer.").arg(what));
    }
    return {};
}

Result<void> checkEnvironment(const QStringList &environment)
{
    QD_TRY(checkWords("environment", environment));
    for (const QString &entry : environment) {
        QD_TRY(parseEnvironment(entry));
    }
    return {};
}

Result<void> checkImage(const QString &image)
{
    if (image.isEmpty())
        return fail(code::badInput, QStringLiteral("The image name is missing."));
    if (image.size() > kMaxImageLength ||
        !matchesWhole(image, R"([A-Za-z0-9\[][A-Za-z0-9_.:/@+\[\]-]*)"))
        return invalidValue("image name", image, "expected [REGISTRY/]NAME[:TAG][@DIGEST]");
    return {};
}

Result<void> checkHostname(const QString &hostname)
{
    if (hostname.isEmpty() || (hostname.size() <= kMaxHostnameLength &&
                               matchesWhole(hostname, "[A-Za-z0-9][A-Za-z0-9_.-]*")))
        return {};
    return invalidValue("host name", hostname, "use up to 64 letters, digits, \"-\" and \".\"");
}

Result<void> checkVolumes(const QStringList &volumes)
{
    QD_TRY(checkCount("list of volumes", volumes));
    QSet<QString> targets;
    for (const QString &text : volumes) {
        QD_TRY_ASSIGN(volume, parseVolume(text));
        if (targets.contains(volume->target))
            return invalidValue("volume", text, "another volume has the same target");
        targets.insert(volume->target);
    }
    return {};
}

Result<void> checkPorts(const QStringList &ports, const QString &network)
{
    QD_TRY(checkCount("list of ports", ports));
    QList<PortMapping> seen;
    for (const QString &text : ports) {
        QD_TRY_ASSIGN(port, parsePort(text));
        if (network != u"bridge")
            return invalidValue("port", text, "only the network \"bridge\" publishes ports");
        const auto collides = [&port](const PortMapping &other) {
            return other.hostPort == port->hostPort && other.protocol == port->protocol &&
                   (other.hostAddress == port->hostAddress || other.hostAddress.isEmpty() ||
                    port->hostAddress.isEmpty());
        };
        if (std::ranges::any_of(seen, collides))
            return invalidValue("port", text, "the host port is published twice");
        seen.append(*port);
    }
    return {};
}

Result<void> checkOptionalUser(const QString &user)
{
    return user.isEmpty() ? Result<void>() : parseUser(user).map([](const UserSpec &) {});
}

Result<void> checkWorkingDirectory(const QString &path)
{
    return path.isEmpty() ? Result<void>()
                          : parsePath(path, "working directory").map([](const QString &) {});
}

} // namespace

Result<api::ContainerRun> checkedRun(api::ContainerRun request)
{
    QD_TRY(firstError(
        {checkImage(request.image),
         request.name.isEmpty() ? Result<void>() : checkName(request.name, "container name"),
         choose("runtime", request.runtime, {"native", "docker"}),
         choose("network", request.network, {"bridge", "host", "none"}),
         choose("restart policy", request.restart, {"no", "on-failure", "always"}),
         choose("pull policy", request.pull, {"missing", "always", "never"}),
         checkWords("command", request.command),
         checkWords("entrypoint", request.entrypoint.value_or(QStringList())),
         checkEnvironment(request.environment), checkVolumes(request.volumes),
         checkPorts(request.ports, request.network), checkOptionalUser(request.user),
         checkWorkingDirectory(request.workingDirectory), checkHostname(request.hostname),
         checkLimit("memory limit", request.memoryBytes, kMinMemoryBytes, kMaxMemoryBytes, "bytes"),
         checkLimit(
             "CPU limit", request.cpuMillicores, kMinMillicores, kMaxMillicores, "millicores"),
         checkLimit("process limit", request.maxProcesses, 1, kMaxProcesses, "processes")}));
    return request;
}

Result<void> checkAction(const api::ContainerAction &action)
{
    if (action.timeoutSeconds < 0 || action.timeoutSeconds > kMaxStopSeconds)
        return invalidValue(
            "timeout", QString::number(action.timeoutSeconds),
            QStringLiteral("expected 0 to %1 seconds").arg(kMaxStopSeconds));
    return checkChoice(
        "verb", action.verb, {"start", "stop", "restart", "kill", "pause", "unpause", "remove"});
}

Result<void> checkExec(const api::ContainerExec &request)
{
    if (request.command.value(0).isEmpty())
        return fail(code::badInput, QStringLiteral("The command is missing."));
    return firstError(
        {checkWords("command", request.command), checkEnvironment(request.environment),
         checkOptionalUser(request.user), checkTerminalSize(request.columns, request.rows)});
}

Result<void> checkTerminalSize(int columns, int rows)
{
    if (std::min(columns, rows) >= 1 && std::max(columns, rows) <= kMaxTerminalSize)
        return {};
    return invalidValue(
        "terminal size", QStringLiteral("%1x%2").arg(columns).arg(rows),
        QStringLiteral("expected 1 to %1 columns and rows").arg(kMaxTerminalSize));
}

QString generatedName(const QString &image, const QString &suffix)
{
    const QString stem = image.section(u'@', 0, 0)
                             .section(u'/', -1)
                             .section(u':', 0, 0)
                             .left(kMaxGeneratedStemLength);
    return (checkName(stem, {}) ? stem : QStringLiteral("container")) + u'-' + suffix;
}

} // namespace qd::containers
