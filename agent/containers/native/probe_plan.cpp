// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/probe_plan.h"

#include "agent/containers/native/probe_runner/messages.h"

#include <cstring>

namespace qd::nativeruntime {
namespace {

/// A lower limit may have been counted out for the container's own processes.
constexpr qint64 kMinProcessLimit = 100;

bool hasTightProcessLimit(const Launch &launch)
{
    const auto isTight = [](qint64 limit) { return limit > 0 && limit < kMinProcessLimit; };
    return isTight(launch.limits.maxProcesses) ||
           std::ranges::any_of(launch.process.ulimits, [&](const Ulimit &limit) {
               return limit.type == u"RLIMIT_NPROC" && isTight(limit.soft);
           });
}

/// They end at a relative directory, which versions of runc treat differently.
QStringList programPaths(const QString &program, const QStringList &environment)
{
    if (program.contains(u'/'))
        return {program};
    QStringList paths;
    for (const QString &variable : environment) {
        if (!variable.startsWith(u"PATH="))
            continue;
        for (const QString &directory : variable.section(u'=', 1).split(u':')) {
            if (!directory.startsWith(u'/'))
                break;
            paths += directory + u'/' + program;
        }
    }
    return paths;
}

} // namespace

bool allowsProbeRunner(const Record &record, const Credentials &user)
{
    const Launch &launch = record.launch;
    const QStringList &capabilities = launch.process.capabilities;
    if (!record.pod)
        return false;
    // The container's own filter may deny the runner's calls, or kill it for them.
    if (!launch.seccompFilter.isEmpty())
        return false;
    // It must end with the container's first process.
    if (record.pod->access.usesHostPids || !record.pod->access.pidNamespacePath.isEmpty())
        return false;
    // Such a container may move to other cgroups or namespaces, where only runc follows it.
    if (launch.privileged || capabilities.contains(u"CAP_SYS_ADMIN"))
        return false;
    // The runner's own exec would drop the permitted set, which file capabilities then need.
    if (user.uid != 0 && launch.process.noNewPrivileges && !capabilities.isEmpty())
        return false;
    // Another profile may have transitions that a second exec would take.
    const QStringList knownProfiles{QString(), kDefaultAppArmor, kNoAppArmor};
    return knownProfiles.contains(launch.appArmorProfile) && !hasTightProcessLimit(launch);
}

QByteArray encodeProbeRequest(const Process &main, const QStringList &command)
{
    QStringList strings(main.workingDirectory);
    strings << programPaths(command.value(0), main.environment) << QString() << command;
    const QByteArray request = strings.join(QChar::Null).toUtf8() + '\0';
    const bool fits =
        request.size() <= proberunner::kMaxRequestBytes && request.count('\0') == strings.size();
    return fits && !command.isEmpty() ? request : QByteArray();
}

std::optional<ProbeOutput> decodeProbeResponse(const QByteArray &bytes)
{
    proberunner::Response response{};
    if (bytes.size() != sizeof response)
        return std::nullopt;
    memcpy(&response, bytes.constData(), sizeof response);
    if (response.exitCode < 0 || response.exitCode > UINT8_MAX)
        return std::nullopt;
    const QByteArray ring(response.tail, proberunner::kTailBytes);
    const auto end = qsizetype(response.outputBytes % proberunner::kTailBytes);
    const bool isFull = response.outputBytes >= proberunner::kTailBytes;
    return ProbeOutput{
        (isFull ? ring.mid(end) : QByteArray()) + ring.left(end), int(response.exitCode)};
}

} // namespace qd::nativeruntime
