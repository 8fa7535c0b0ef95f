// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/commands.h"

#include "console/cli/fleetctl/fd_forward.h"
#include "console/cli/fleetctl/inspection.h"
#include "console/cli/fleetctl/life_cycle.h"
#include "console/cli/fleetctl/listings.h"
#include "console/cli/fleetctl/machine_view.h"
#include "console/cli/fleetctl/ssh_command.h"

#include <optional>

namespace qd::fleetctl {

namespace {

constexpr int kWrongUsage = 2;

QString flagLines(const QList<Flag> &flags)
{
    QString out;
    for (const Flag &flag : flags) {
        const QString value = flag.isSwitch ? QString() : QStringLiteral("=") + flag.fallback;
        out += QStringLiteral("  --%1  %2\n").arg(flag.name + value, -34).arg(flag.help);
    }
    return out;
}

QString help()
{
    QString out = QStringLiteral(
        "fleetctl runs and monitors units across the machines of a cluster.\n\nusage: fleetctl "
        "[FLAGS] COMMAND [FLAGS] [ARGUMENTS]\n\ncommands:\n");
    for (const Command &command : commands())
        out += QStringLiteral("  %1  %2\n").arg(command.name, -16).arg(command.summary);
    return out +
           QStringLiteral(
               "\nglobal flags (also read from FLEETCTL_<NAME> environment variables):\n") +
           flagLines(globalFlags()) +
           QStringLiteral("\nRun \"fleetctl help COMMAND\" for details on a command.");
}

QString helpOf(const Command &command)
{
    QString out = QStringLiteral("%1\n\nusage: fleetctl %2").arg(command.summary, command.name);
    if (!command.flags.isEmpty())
        out += QStringLiteral(" [FLAGS]");
    if (!command.arguments.isEmpty())
        out += QLatin1Char(' ') + command.arguments;
    if (!command.flags.isEmpty())
        out += QStringLiteral("\n\nflags:\n") + flagLines(command.flags);
    return out.trimmed();
}

const Command *find(const QString &name)
{
    for (const Command &command : commands()) {
        if (command.name == name)
            return &command;
    }
    return nullptr;
}

int wrongUsage(const Streams &streams, const QString &sentence)
{
    streams.err(sentence);
    streams.err(QStringLiteral("Run 'fleetctl help' for usage."));
    return kWrongUsage;
}

Command withoutCluster(const char *name, const char *summary)
{
    return {QLatin1String(name), {}, QLatin1String(summary), {}, {}};
}

/// What needs nobody to answer; nothing: another command.
std::optional<int> answerAtOnce(const QStringList &words, const Streams &streams)
{
    const QString command = words.value(0);
    if (command == QLatin1String("version")) {
        streams.out(QStringLiteral("fleetctl version " QD_VERSION));
        return 0;
    }
    if (command == QLatin1String("verify")) {
        streams.err(QStringLiteral("WARNING: fleetctl verify is deprecated: units are not signed"));
        return kWrongUsage;
    }
    if (command == QLatin1String("fd-forward")) // of the original's tunnels too; not for people
        return forwardToSocket(words.mid(1), streams);
    if (!words.isEmpty() && command != QLatin1String("help"))
        return std::nullopt;
    const Command *const asked = find(words.value(1));
    if (words.size() > 1 && asked == nullptr)
        return wrongUsage(
            streams, QStringLiteral("fleetctl: unknown subcommand: \"%1\"").arg(words[1]));
    streams.out(asked == nullptr ? help() : helpOf(*asked));
    return 0;
}

} // namespace

const QList<Command> &commands()
{
    static const QList<Command> all =
        QList<Command>{listMachinesCommand(), listUnitsCommand(), listUnitFilesCommand()} +
        lifeCycleCommands() +
        QList<Command>{
            catCommand(),
            explainCommand(),
            statusCommand(),
            journalCommand(),
            sshCommand(),
            withoutCluster("help", "Show a list of commands or help for one command."),
            withoutCluster("verify", "Deprecated."),
            withoutCluster("version", "Print the version and exit.")};
    return all;
}

const QList<Flag> &globalFlags()
{
    static const QList<Flag> fleets{
        {QStringLiteral("endpoint"),
         QStringLiteral("fleet API endpoint: unix:///path, http://host:port or https://host:port"),
         QStringLiteral("unix:///var/run/fleet.sock")},
        {QStringLiteral("driver"), QStringLiteral("API or etcd; both use the fleet API"),
         QStringLiteral("API")},
        {QStringLiteral("etcd-key-prefix"), QStringLiteral("ignored: the server knows the prefix"),
         QStringLiteral("/_coreos.com/fleet/")},
        {QStringLiteral("request-timeout"), QStringLiteral("request timeout in seconds"),
         QStringLiteral("3")},
        {QStringLiteral("ca-file"), QStringLiteral("CA file used to verify an HTTPS endpoint")},
        {QStringLiteral("cert-file"), QStringLiteral("TLS client certificate file")},
        {QStringLiteral("key-file"), QStringLiteral("TLS client key file")},
        {QStringLiteral("debug"), QStringLiteral("print debug information"), {}, true},
        {QStringLiteral("version"), QStringLiteral("print the version and exit"), {}, true},
        {QStringLiteral("help"), QStringLiteral("show this help"), {}, true, QLatin1Char('h')}};
    static const QList<Flag> all = fleets + sshFlags();
    return all;
}

int run(
    QStringList words, const Streams &streams,
    const std::function<Result<Cluster>(const Flags &, Ssh &)> &open)
{
    auto global = Flags::take(globalFlags(), &words, false);
    if (!global)
        return wrongUsage(streams, global.error().message);
    if (const auto valid = global->heedEnvironment(globalFlags()); !valid)
        return wrongUsage(streams, valid.error().message);
    if (global->isOn(QStringLiteral("version")))
        words = QStringList{QStringLiteral("version")};
    else if (global->isOn(QStringLiteral("help")))
        words.prepend(QStringLiteral("help"));
    if (const auto status = answerAtOnce(words, streams))
        return *status;
    const QString name = words.takeFirst();
    const Command *const command = find(name);
    if (command == nullptr)
        return wrongUsage(
            streams, QStringLiteral("fleetctl: unknown subcommand: \"%1\"").arg(name));
    QList<Flag> known = command->flags;
    known.append({QStringLiteral("help"), {}, {}, true, QLatin1Char('h')});
    const auto flags = Flags::take(known, &words, !command->endsInCommand);
    if (!flags)
        return wrongUsage(streams, flags.error().message);
    if (flags->isOn(QStringLiteral("help"))) {
        streams.out(helpOf(*command));
        return 0;
    }
    Ssh ssh(*global, streams.err);
    const auto cluster = open(*global, ssh);
    if (!cluster) {
        streams.err(QStringLiteral("Unable to initialize client: %1").arg(cluster.error().text()));
        return 1;
    }
    Registry registry(*cluster->fleetd);
    const auto port = quint16(flags->text(sshPortFlag().name).toUInt());
    MachineView machines(registry, ssh, port, streams.err);
    UnitView &units = cluster->units ? *cluster->units : machines;
    Job job{registry, units, ssh, *flags, words, streams};
    return command->run(job);
}

} // namespace qd::fleetctl
