// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/inspection.h"

#include "console/cli/fleetctl/ssh_command.h"
#include "console/cli/fleetctl/unit_source.h"

namespace qd::fleetctl {

namespace {

/// Why there is nothing to be seen of a unit; %1 is its name.
struct Refusals {
    const char *global;
    const char *inactive;
};

/// The unit that a word names, if it is on a machine; else it has been said why not.
std::optional<StoredUnit> placedUnit(Job &job, const QString &word, const Refusals &refusals)
{
    const QString name = unitNameOf(word);
    const auto refuse = [&job, &name](const char *sentence) {
        job.streams.err(QString::fromLatin1(sentence).arg(name));
        return std::nullopt;
    };
    const auto unit = job.registry.unit(name);
    if (!unit) {
        job.streams.err(
            QStringLiteral("Error retrieving unit %1: %2").arg(name, unit.error().text()));
        return std::nullopt;
    }
    if (!*unit)
        return refuse("Unit %1 does not exist.");
    if ((*unit)->isGlobal())
        return refuse(refusals.global);
    if ((*unit)->current == QLatin1String("inactive") || (*unit)->machineId.isEmpty())
        return refuse(refusals.inactive);
    return *unit;
}

/// Units stand apart by an empty line, as systemctl has it; the first that is not well is the last.
int status(Job &job)
{
    for (qsizetype i = 0; i < job.words.size(); ++i) {
        const auto unit = placedUnit(
            job, job.words[i],
            {"Unable to determine status of global unit %1.",
             "Unit %1 does not appear to be loaded."});
        if (!unit)
            return 1;
        if (i > 0)
            job.streams.out(QString());
        if (const int result = job.units.status(*unit); result != 0)
            return result;
    }
    return 0;
}

int journal(Job &job)
{
    if (job.words.size() != 1) {
        job.streams.err(QStringLiteral("One unit file must be provided."));
        return 1;
    }
    JournalWish wish;
    bool isNumber = false;
    wish.lines = job.flags.text(QStringLiteral("lines")).toInt(&isNumber);
    if (!isNumber || wish.lines < 0) {
        job.streams.err(QStringLiteral("invalid argument \"%1\" for --lines")
                            .arg(job.flags.text(QStringLiteral("lines"))));
        return 2;
    }
    wish.follow = job.flags.isOn(QStringLiteral("follow"));
    wish.output = job.flags.text(QStringLiteral("output"));
    wish.asRoot = job.flags.isOn(QStringLiteral("sudo"));
    const auto unit = placedUnit(
        job, job.words.first(),
        {"Unable to retrieve journal of global unit %1.",
         "Unit %1 does not appear to be running."});
    return unit ? job.units.journal(*unit, wish) : 1;
}

} // namespace

Command statusCommand()
{
    return {
        QStringLiteral("status"),
        QStringLiteral("UNIT..."),
        QStringLiteral("Output the status of one or more units in the cluster."),
        {sshPortFlag()},
        status};
}

Command journalCommand()
{
    return {
        QStringLiteral("journal"),
        QStringLiteral("UNIT"),
        QStringLiteral("Print the journal of a unit in the cluster to stdout."),
        {{QStringLiteral("lines"), QStringLiteral("number of recent log lines to return"),
          QStringLiteral("10")},
         {QStringLiteral("follow"),
          QStringLiteral("continuously print new entries as they are appended to the journal"),
          {},
          true,
          QLatin1Char('f')},
         {QStringLiteral("output"), QStringLiteral("journalctl output format, e.g. cat or json")},
         {QStringLiteral("sudo"),
          QStringLiteral("read the journal as root when connecting over SSH"),
          {},
          true},
         sshPortFlag()},
        journal};
}

} // namespace qd::fleetctl
