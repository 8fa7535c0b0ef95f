// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/host_power.h"

#include <QProcess>
#include <QStringList>

namespace qd::units {

namespace {

constexpr int kSystemctlTimeoutMs = 30'000;

/// systemctl has no equivalent of poweroff's exit status or of the wake-up time of suspend.
QStringList systemctlArguments(const QString &request)
{
    const QString action = request.section(u' ', 0, 0);
    const QString verb = action.section(u'-', 0, 0);
    const QString argument = request.section(u' ', 1);
    QStringList arguments{QStringLiteral("--no-block"), QStringLiteral("--no-ask-password")};
    if (action.endsWith(u"-immediate"))
        arguments.append(QStringLiteral("--force"));
    if (verb == u"reboot" && !argument.isEmpty())
        arguments.append(QStringLiteral("--reboot-argument=") + argument);
    return arguments << verb;
}

} // namespace

Result<void> requestHostPower(const QString &systemctl, const QString &request)
{
    QProcess process;
    process.start(systemctl, systemctlArguments(request));
    const bool finished = process.waitForFinished(kSystemctlTimeoutMs);
    if (finished && process.exitStatus() == QProcess::NormalExit && process.exitCode() == 0)
        return {};
    const QString reason = finished
                               ? QString::fromLocal8Bit(process.readAllStandardError()).trimmed()
                               : process.errorString();
    return fail(code::io, QStringLiteral("%1 %2 failed: %3").arg(systemctl, request, reason));
}

} // namespace qd::units
