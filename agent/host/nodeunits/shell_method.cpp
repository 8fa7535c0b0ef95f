// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/shell_method.h"

#include "agent/host/nodeunits/command_run.h"
#include "agent/host/systemd/systemd1_wire.h"
#include "shared/formats/unitfile/unit_name.h"

#include "shared/base/invalid.h"
#include <QFile>
#include <QStandardPaths>
#include <QUuid>

namespace qd::nodeunits {
namespace {

Result<ShellTarget> mainProcessOf(const QString &unit, const Result<QVariant> &mainPid)
{
    QD_TRY(mainPid);
    const uint pid = mainPid->toUInt();
    QFile status(QStringLiteral("/proc/%1/status").arg(pid));
    if (pid == 0 || !status.open(QIODevice::ReadOnly))
        return fail(
            code::conflict,
            QStringLiteral("Cannot open a shell in %1: it is not running on this node.").arg(unit));
    return shellTargetOf(pid, status.readAll());
}

} // namespace

ShellMethod::ShellMethod(EngineBus::Setup engine)
    : m_engine(std::move(engine))
{
}

void ShellMethod::addTo(rpc::Methods &methods)
{
    rpc::serve(methods, api::kNodeShell, this, &ShellMethod::open);
}

void ShellMethod::open(const rpc::CallOf<api::kNodeShell> &call)
{
    if (call->unit.isEmpty())
        return start(call, std::nullopt);
    if (!unitfile::isValidName(call->unit) || !call->unit.endsWith(QLatin1String(".service")))
        return call.reply(invalid(
            QStringLiteral("Cannot open a shell in \"%1\": it is not a service.").arg(call->unit)));
    auto *const bus = new EngineBus(m_engine, this);
    if (!bus->open()) {
        bus->deleteLater();
        return call.reply(fail(noEngine()));
    }
    bus->objectProperty(
        fleet::unitObjectPath(call->unit), QStringLiteral("org.freedesktop.systemd1.Service"),
        QStringLiteral("MainPID"), [this, bus, call](const Result<QVariant> &mainPid) {
            bus->deleteLater();
            const auto target = mainProcessOf(call->unit, mainPid);
            if (!target)
                return call.reply(fail(target.error()));
            start(call, *target);
        });
}

void ShellMethod::start(
    const rpc::CallOf<api::kNodeShell> &call, const std::optional<ShellTarget> &target)
{
    if (m_shells.children().size() >= kMaxShells)
        return call.reply(fail(
            code::limit, QStringLiteral("This node already has %1 open shells.").arg(kMaxShells)));
    const auto command = shellCommand(call.request(), target, call.raw()->caller().text());
    if (!command)
        return call.reply(fail(command.error()));
    const QString program = QStandardPaths::findExecutable(
        command->command.constFirst(), {QStringLiteral("/usr/bin"), QStringLiteral("/bin")});
    if (program.isEmpty())
        return call.reply(fail(
            code::notFound, QStringLiteral("Cannot open a shell: %1 is not installed on this node.")
                                .arg(command->command.constFirst())));
    const QString name = QStringLiteral("shell-") + QUuid::createUuid().toString(QUuid::Id128);
    const auto plan = planOf(*command, program, name);
    if (!plan)
        return call.reply(fail(plan.error()));
    if (auto stream = call.raw()->stream())
        new CommandRun(m_engine, *plan, *command, std::move(stream), &m_shells);
}

} // namespace qd::nodeunits
