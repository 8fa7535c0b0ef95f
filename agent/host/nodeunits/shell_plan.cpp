// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/shell_plan.h"

#include "shared/base/invalid.h"
#include <QRegularExpression>

namespace qd::nodeunits {
namespace {

bool isPlainName(const QString &name)
{
    static const QRegularExpression pattern(QStringLiteral(R"(\A\w[\w.+-]{0,63}\z)"));
    return pattern.match(name).hasMatch();
}

Result<void> checkShell(const api::NodeShell &request)
{
    const auto isSize = [](int size) { return size >= 1 && size <= kMaxShellSize; };
    if (!isSize(request.columns) || !isSize(request.rows))
        return invalid(QStringLiteral("Invalid terminal size; expected 1 to %1 columns and rows.")
                           .arg(kMaxShellSize));
    if (!isPlainName(request.terminalType))
        return invalid(QStringLiteral("Invalid terminal type \"%1\".").arg(request.terminalType));
    if (!request.user.isEmpty() && !isPlainName(request.user))
        return invalid(QStringLiteral("Invalid user name \"%1\".").arg(request.user));
    if (!request.user.isEmpty() && !request.unit.isEmpty())
        return invalid(
            QStringLiteral("A shell in a unit runs as that unit's user; omit the user."));
    return {};
}

} // namespace

Result<ShellTarget> shellTargetOf(uint pid, const QByteArray &status)
{
    static const QRegularExpression pattern(QStringLiteral(R"(\nUid:\t(\d+).*\nGid:\t(\d+))"));
    const QRegularExpressionMatch ids = pattern.match(QString::fromLatin1(status));
    if (!ids.hasMatch())
        return fail(code::conflict, QStringLiteral("The unit's main process has exited."));
    return ShellTarget{pid, ids.captured(1).toUInt(), ids.captured(2).toUInt()};
}

Result<UnitRun> shellCommand(
    const api::NodeShell &request, const std::optional<ShellTarget> &target, const QString &caller)
{
    QD_TRY(checkShell(request));
    static const QRegularExpression special(QStringLiteral(R"([^\w .:@-])"));
    UnitRun run;
    run.pipe = run.input = run.terminal = true;
    if (target)
        run.command = QStringList{
            "nsenter",
            "--target",
            QString::number(target->pid),
            "--mount",
            "--uts",
            "--ipc",
            "--net",
            "--pid",
            "--root",
            "--wd",
            "--setuid",
            QString::number(target->uid),
            "--setgid",
            QString::number(target->gid),
            "--"};
    // The unit engine reads $$ as $, and sets HOME only together with User=.
    run.command += QStringList{
        "/bin/sh", "-c",
        "export HOME=$${HOME:-$$(getent passwd $$(id -u) | cut -d: -f6)}; "
        "command -v bash >/dev/null && exec bash -l; exec sh -l"};
    run.settings = QStringList{
        "Description=Shell of " + QString(caller).replace(special, "_"),
        "Environment=TERM=" + request.terminalType,
        QStringLiteral("TTYColumns=%1").arg(request.columns),
        QStringLiteral("TTYRows=%1").arg(request.rows),
        "CollectMode=inactive-or-failed",
        "IgnoreSIGPIPE=no",
        "SendSIGHUP=yes"};
    if (!request.user.isEmpty())
        run.settings += QStringList{"User=" + request.user, "WorkingDirectory=-~"};
    return run;
}

} // namespace qd::nodeunits
