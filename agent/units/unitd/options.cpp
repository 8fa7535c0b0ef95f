// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/options.h"

#include "shared/options/gnu_parser.h"

#include "shared/base/invalid.h"
#include <QDir>
#include <QFile>
#include <QMap>
#include <functional>

namespace qd::units {

namespace {

using Setter = std::function<void(DaemonOptions &, const QString &)>;

const QMap<QString, Setter> &setters()
{
    static const QMap<QString, Setter> all{
        {QStringLiteral("run"), [](DaemonOptions &o, const QString &v) { o.run = v; }},
        {QStringLiteral("log"), [](DaemonOptions &o, const QString &v) { o.log = v; }},
        {QStringLiteral("kernel-log"), [](DaemonOptions &o, const QString &v) { o.kernelLog = v; }},
        {QStringLiteral("power"), [](DaemonOptions &o, const QString &v) { o.power = v; }},
        {QStringLiteral("power-command"),
         [](DaemonOptions &o, const QString &v) { o.powerCommand = v; }},
        {QStringLiteral("workload-service"),
         [](DaemonOptions &o, const QString &v) { o.workloadService = v; }},
        {QStringLiteral("control"), [](DaemonOptions &o, const QString &v) { o.control = v; }},
        {QStringLiteral("log-sockets"),
         [](DaemonOptions &o, const QString &v) { o.logSockets = v; }},
        {QStringLiteral("dev-log"), [](DaemonOptions &o, const QString &v) { o.devLog = v; }},
        {QStringLiteral("stamps"), [](DaemonOptions &o, const QString &v) { o.stamps = v; }},
        {QStringLiteral("system-bus"), [](DaemonOptions &o, const QString &v) { o.systemBus = v; }},
        {QStringLiteral("target"), [](DaemonOptions &o, const QString &v) { o.target = v; }},
        {QStringLiteral("private-socket"),
         [](DaemonOptions &o, const QString &v) { o.privateSockets.append(v); }},
        {QStringLiteral("unit-path"),
         [](DaemonOptions &o, const QString &v) { o.unitPaths.append(QDir::cleanPath(v)); }}};
    return all;
}

void fillUnitPaths(DaemonOptions &options)
{
    if (options.unitPaths.isEmpty())
        options.unitPaths = {
            QStringLiteral("/etc/quarterdeck/units"), options.run + QStringLiteral("/units"),
            QStringLiteral("/usr/local/lib/quarterdeck/units"),
            QStringLiteral("/usr/lib/quarterdeck/units")};
}

} // namespace

bool DaemonOptions::isRuntime(const QString &folder) const
{
    return folder.startsWith(QStringLiteral("/run/")) || folder.startsWith(run + u'/');
}

QString DaemonOptions::persistentUnits() const
{
    for (const QString &folder : unitPaths) {
        if (!isRuntime(folder))
            return folder;
    }
    return unitPaths.value(0);
}

QString DaemonOptions::runtimeUnits() const
{
    for (const QString &folder : unitPaths) {
        if (isRuntime(folder))
            return folder;
    }
    return unitPaths.value(0);
}

Result<DaemonOptions> parseDaemonOptions(const QStringList &words)
{
    DaemonOptions out;
    // A container's kernel is the machine's, whose log has its messages.
    out.isContainer = QFile::exists(QStringLiteral("/run/systemd/container"));
    if (!out.isContainer)
        out.kernelLog = QStringLiteral("/dev/kmsg");
    QList<options::Spec> specs{
        {QStringLiteral("help")},
        {QStringLiteral("version")},
        {QStringLiteral("reexec")},
        {QStringLiteral("verify")},
        {QStringLiteral("docker"), true}};
    for (auto it = setters().cbegin(); it != setters().cend(); ++it)
        specs.append({it.key(), true});
    for (options::GnuParser parser(words); !parser.atEnd();) {
        const options::Token token = parser.next(specs);
        // -h is not in the table because it cannot be grouped. Switches ignore an attached value.
        const bool isShortHelp = token.text.section(u'=', 0, 0) == u"-h";
        if (token.specIndex < 0 && !isShortHelp)
            return invalid(QStringLiteral("unknown option %1").arg(token.text));
        if (token.kind == options::Token::Kind::MissingValue)
            return invalid(QStringLiteral("%1 needs a value").arg(token.text));
        if (isShortHelp || token.name == u"help") {
            out.help = true;
        } else if (token.name == u"version") {
            out.version = true;
        } else if (token.name == u"reexec") {
            out.reexec = true;
        } else if (token.name == u"verify") { // the rest are files
            out.verify = parser.takeRest();
            if (out.verify.isEmpty())
                return invalid(QStringLiteral("--verify needs a file"));
        } else if (token.name == u"docker") {
            if (token.value != u"own" && token.value != u"host" && token.value != u"off")
                return invalid(QStringLiteral("--docker must be own, host or off"));
            out.docker = token.value == u"own"    ? DockerMode::Own
                         : token.value == u"host" ? DockerMode::Host
                                                  : DockerMode::Off;
        } else {
            setters().value(token.name)(out, token.value);
        }
    }
    if (!out.power.isEmpty() && !out.powerCommand.isEmpty())
        return invalid(QStringLiteral("--power and --power-command cannot be combined"));
    fillUnitPaths(out);
    if (out.control.isEmpty())
        out.control = out.persistentUnits() + QStringLiteral(".control");
    return out;
}

QString daemonHelp()
{
    return QStringLiteral(
        "quarterdeck-unitd - the unit engine: starts, supervises and stops a node's services\n"
        "\n"
        "usage: quarterdeck-unitd [OPTIONS]\n"
        "\n"
        "  --run DIR              directory for sockets and runtime state\n"
        "                         (default: /run/quarterdeck)\n"
        "  --log DIR              write the journal to DIR/journal/MACHINE-ID\n"
        "                         (default: /var/log)\n"
        "  --kernel-log FILE      source of kernel messages for the journal\n"
        "                         (default: /dev/kmsg; none in a container)\n"
        "  --log-sockets DIR      directory for journald-compatible logging sockets,\n"
        "                         usually /run/systemd/journal (default: none)\n"
        "  --dev-log PATH         link PATH, usually /dev/log, to the syslog socket in that\n"
        "                         directory (default: none)\n"
        "  --power PIPE           write poweroff, reboot, halt, suspend and hibernate requests\n"
        "                         to PIPE; they are rejected without this option. The suffix\n"
        "                         -immediate means that processes must not be asked to\n"
        "                         terminate first. RebootArgument= follows a reboot request\n"
        "  --power-command PATH   pass power requests to this program instead, usually the\n"
        "                         host's systemctl\n"
        "  --stamps DIR           directory for the last trigger times of Persistent= timers\n"
        "                         (default: /var/lib/systemd/timers)\n"
        "  --private-socket PATH  also listen on PATH, e.g. /run/systemd/private for systemctl\n"
        "  --system-bus SOCKET    connect to this message bus when it becomes available\n"
        "  --unit-path DIR        unit file directory; repeatable, earlier ones take precedence\n"
        "  --control DIR          directory for drop-ins written by `systemctl set-property`\n"
        "                         (default: the first persistent unit directory plus .control)\n"
        "  --target UNIT          unit to start initially (default: default.target; empty: none)\n"
        "  --docker MODE          what docker.service does. own: runs dockerd; host: starts the\n"
        "                         Docker of the machine's systemd; off (default): fails\n"
        "  --workload-service UNIT\n"
        "                         run the units in the cgroup of this service of the host's\n"
        "                         systemd, so that they outlive the unit engine's own service\n"
        "  --reexec               replace the running unit engine with the installed program,\n"
        "                         without restarting units, and exit\n"
        "  --verify FILE...       check unit files for errors and exit\n"
        "  --version              show the version\n"
        "  -h, --help             show this help\n"
        "\n"
        "On SIGTERM, the unit engine stops all units in order and exits.\n");
}

} // namespace qd::units
