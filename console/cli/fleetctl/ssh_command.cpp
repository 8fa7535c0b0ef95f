// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/ssh_command.h"

#include "console/cli/fleetctl/remote_run.h"
#include "console/cli/fleetctl/unit_source.h"
#include "shared/base/invalid.h"

namespace qd::fleetctl {

namespace {

constexpr int kNoStatus = 255;

Result<QString> addressOfMachine(Registry &registry, const QString &beginning)
{
    const auto machines = registry.machines();
    if (!machines)
        return fail(machines.error());
    QList<Machine> fitting = machines->values();
    fitting.removeIf([&](const Machine &machine) { return !machine.id.startsWith(beginning); });
    if (fitting.size() == 1)
        return fitting.first().address;
    return fail(
        code::notFound, fitting.isEmpty() ? QStringLiteral("machine does not exist")
                                          : QStringLiteral("found more than one machine"));
}

Result<QString> addressOfUnit(Registry &registry, const QString &word)
{
    const auto unit = registry.unit(unitNameOf(word));
    if (!unit)
        return fail(unit.error());
    if (!*unit)
        return fail(code::notFound, QStringLiteral("unit does not exist"));
    if ((*unit)->isGlobal())
        return fail(code::notFound, QStringLiteral("global units unsupported"));
    const auto machines = registry.machines();
    if (!machines)
        return fail(machines.error());
    return machines->value((*unit)->machineId).address;
}

/// A word may be the beginning of a machine's id, or a unit.
Result<QString> addressOfEither(Registry &registry, const QString &word)
{
    const auto machine = addressOfMachine(registry, word);
    const auto unit = addressOfUnit(registry, word);
    const bool isUnit = unit && !unit->isEmpty();
    if (machine && isUnit)
        return invalid(QStringLiteral("ambiguous argument, both machine and unit found for `%1`.\n"
                                      "Please specify one with --machine or --unit.")
                           .arg(word));
    if (machine || isUnit)
        return machine ? machine : unit;
    for (const auto *answer : {&machine, &unit}) {
        if (!*answer && answer->error().code != code::notFound)
            return *answer; // who cannot be asked says more
    }
    return fail(code::notFound, QStringLiteral("could not find matching unit or machine"));
}

/// Where to; the word that says so is taken from the command's.
Result<QString> destination(Job &job)
{
    const QString machine = job.flags.text(QStringLiteral("machine"));
    const QString unit = job.flags.text(QStringLiteral("unit"));
    if (!machine.isEmpty())
        return addressOfMachine(job.registry, machine);
    if (!unit.isEmpty())
        return addressOfUnit(job.registry, unit);
    if (job.words.isEmpty())
        return fail(code::badInput, QStringLiteral("one machine or unit must be provided"));
    return addressOfEither(job.registry, job.words.takeFirst());
}

int ssh(Job &job)
{
    const auto complain = [&job](const QString &sentence) {
        job.streams.err(sentence);
        return 1;
    };
    if (job.flags.isSaid(QStringLiteral("machine")) && job.flags.isSaid(QStringLiteral("unit")))
        return complain(
            QStringLiteral("Both machine and unit flags provided, please specify only one."));
    const auto address = destination(job);
    if (!address)
        return complain(QStringLiteral("Unable to proceed: %1").arg(address.error().text()));
    if (address->isEmpty())
        return complain(QStringLiteral("Could not determine address of machine."));
    if (job.words.value(0) == QLatin1String("--"))
        job.words.removeFirst();
    const auto port = quint16(job.flags.text(sshPortFlag().name).toUInt());
    const auto connection = job.ssh.connect(*address, port);
    if (!connection)
        return complain(
            QStringLiteral("Failed building SSH client: %1").arg(connection.error().text()));
    const QString command = job.words.join(QLatin1Char(' '));
    const bool lendsAgent = job.flags.isOn(QStringLiteral("forward-agent"));
    const auto status = runRemotely(**connection, command, lendsAgent);
    if (status)
        return command.isEmpty() ? 0 : *status; // a shell's own is no failure of ours
    if (command.isEmpty())
        return complain(
            QStringLiteral("Failed opening shell over SSH: %1").arg(status.error().text()));
    complain(QStringLiteral("Failed running command over SSH: %1").arg(status.error().text()));
    return kNoStatus;
}

} // namespace

Flag sshPortFlag()
{
    return {
        QStringLiteral("ssh-port"), QStringLiteral("SSH port of the remote machine"),
        QStringLiteral("22")};
}

Command sshCommand()
{
    Command out{
        QStringLiteral("ssh"),
        QStringLiteral("{MACHINE|UNIT} [COMMAND...]"),
        QStringLiteral("Open a shell or run a command on a machine, or on the machine of a unit."),
        {{QStringLiteral("machine"), QStringLiteral("connect to this machine")},
         {QStringLiteral("unit"), QStringLiteral("connect to the machine that runs this unit")},
         {QStringLiteral("forward-agent"),
          QStringLiteral("forward the local ssh-agent to the remote machine"),
          {},
          true,
          QLatin1Char('A')},
         sshPortFlag()},
        ssh};
    out.endsInCommand = true;
    return out;
}

} // namespace qd::fleetctl
