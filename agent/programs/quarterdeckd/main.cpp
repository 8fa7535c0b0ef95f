// SPDX-License-Identifier: GPL-3.0-or-later
// quarterdeckd: the agent of a node, and the commands around it.
#include "agent/cluster/config/config.h"
#include "agent/containers/rkt/programs.h"
#include "agent/localcluster/commands.h"
#include "agent/node/allocator.h"
#include "agent/node/commands.h"
#include "agent/node/reconnect/command.h"
#include "agent/node/recover_command.h"
#include "shared/base/build_version.h"
#include "shared/base/locale_warning.h"
#include "shared/base/terminal_filter.h"
#include "shared/os/epoll_dispatcher.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <cstdio>

namespace {

constexpr const char *kNoGlib = "QT_NO_GLIB";

int help()
{
    printf(
        "quarterdeckd %s - the Quarterdeck node agent\n"
        "\n"
        "usage: quarterdeckd COMMAND [OPTIONS]\n"
        "       quarterdeckd --name NAME --initial-cluster ...   (run with etcd's flags)\n"
        "\n"
        "commands:\n"
        "  init --start             check this machine, create a cluster, and start its services\n"
        "  join --start TOKEN       the same, with the command that init printed; both take\n"
        "                           --skip-checks and --timeout SPAN\n"
        "  reset [--delete-data [--force]]\n"
        "                           stop the node; remove its mounts, devices and firewall rules\n"
        "  reset --keep-volumes     the same, and leave the cluster, to restore or join another\n"
        "  run                      run the agent\n"
        "  init                     create a cluster with this node as its first member\n"
        "  token [--kind node|console] [--role viewer|operator|admin]\n"
        "                           print a one-time token, valid for 15 minutes\n"
        "  token --kind worker [--ttl SPAN] [--label TEXT]\n"
        "                           print a reusable token for workers (default: 24h; 0: forever)\n"
        "  token --print-join-command [--kind worker]\n"
        "                           print a reusable command that adds a node\n"
        "  join TOKEN --peer ADDR   add this node to an existing cluster\n"
        "  join --worker TOKEN --peer ADDR[,ADDR...]\n"
        "                           the same, as a worker: without a vote, log or CA key\n"
        "  reconnect HOST...        find the other nodes at their new addresses, without a quorum\n"
        "  recover [--yes] [--discard-newer]\n"
        "                           continue with this voter alone after the quorum is lost\n"
        "  mesh offer|accept        print this machine's key for a mesh, or read its ticket;\n"
        "                           for joining without a connection to a voter\n"
        "  authority DIR            create a certificate authority (CA) for members that\n"
        "                           bootstrap together using etcd's flags\n"
        "  backup --backup-dir DIR  copy the node's state, assigning new IDs\n"
        "  restore TARGET --password-file FILE [--start | --list] [--backup ID]\n"
        "          [--wait-for-nodes N] [--hold]\n"
        "                           rebuild a cluster here from `qdctl backup create`; takes\n"
        "                           the options of `qdctl backup target`\n"
        "  wal-dump DIR             list the entries of a write-ahead log\n"
        "  local ...                manage a cluster on this machine; run without\n"
        "                           arguments for usage\n"
        "  host --dir DIR           run one node of a local cluster\n"
        "  rkt, actool, docker2aci  run and build App Container images\n"
        "\n"
        "configuration files:\n"
        "  --config FILE            Quarterdeck configuration (TOML)\n"
        "  --config-file FILE       etcd configuration (YAML)\n"
        "  --fleet-config FILE      fleetd configuration\n"
        "\n"
        "options (environment variables in brackets; \"etcd:\" marks etcd's flags):\n"
        "%s",
        QD_VERSION, qPrintable(qd::node::settingsHelp()));
    return 0;
}

/// Whether it is called by etcd's name (E20): then its words are etcd's flags, all of them.
bool isCalledEtcd(const char *program)
{
    const QString name = QFileInfo(QString::fromLocal8Bit(program)).fileName();
    return name == QLatin1String("etcd") || name == QLatin1String("etcd2");
}

} // namespace

int main(int argc, char **argv)
{
    qd::ignoreLocaleWarning();
    const QByteArrayView first(argc > 1 ? argv[1] : "");
    const bool isDaemon = QByteArrayView(argv[0]).endsWith("quarterdeckd") &&
                          (first == "run" || first.startsWith('-'));
    if (isDaemon || isCalledEtcd(argv[0]))
        qd::node::enlargeAllocatorCache(argv);
    qd::filterTerminalOutput();
    // Qt's own loop of events: glib's writes to itself with each event that is posted and looks at
    // all descriptors more often, which a lone client of the store feels.
    const bool isChosen = qEnvironmentVariableIsSet(kNoGlib);
    if (!isChosen)
        qputenv(kNoGlib, "1");
    if (isDaemon || isCalledEtcd(argv[0]))
        qd::os::installEpollDispatcher();
    QCoreApplication app(argc, argv);
    if (!isChosen)
        qunsetenv(kNoGlib); // what this process starts chooses for itself
    QCoreApplication::setApplicationName(QStringLiteral("quarterdeckd"));
    QCoreApplication::setApplicationVersion(qd::runningVersion());
    if (const auto status = qd::appc::runIfNamed(QCoreApplication::arguments()))
        return *status;
    const QStringList words = QCoreApplication::arguments().mid(1);
    const QString verb = words.value(0);
    if (words.contains(QStringLiteral("--help")) || words.contains(QStringLiteral("-help")) ||
        verb == QLatin1String("-h") || verb == QLatin1String("help"))
        return help();
    if (verb == QLatin1String("--version") || verb == QLatin1String("-version")) {
        printf("quarterdeckd %s\n", qPrintable(qd::runningVersion()));
        return 0;
    }
    static const QMap<QString, int (*)(const QStringList &)> commands{
        {QStringLiteral("run"), qd::node::runCommand},
        {QStringLiteral("init"), qd::node::initCommand},
        {QStringLiteral("token"), qd::node::tokenCommand},
        {QStringLiteral("join"), qd::node::joinCommand},
        {QStringLiteral("reconnect"), qd::reconnect::reconnectCommand},
        {QStringLiteral("mesh"), qd::node::meshCommand},
        {QStringLiteral("recover"), qd::recovery::recoverCommand},
        {QStringLiteral("reset"), qd::node::resetCommand},
        {QStringLiteral("authority"), qd::node::authorityCommand},
        {QStringLiteral("backup"), qd::node::backupCommand},
        {QStringLiteral("restore"), qd::node::restoreCommand},
        {QStringLiteral("guard"), qd::node::guardCommand},
        {QStringLiteral("lease"), qd::node::leaseCommand},
        {QStringLiteral("wal-dump"), qd::node::walDumpCommand},
        {QStringLiteral("host"), qd::host::hostCommand},
        {QStringLiteral("local"), qd::host::localCommand}};
    if (isCalledEtcd(argv[0]))
        return qd::node::etcdCommand(words);
    if (const auto command = commands.value(verb))
        return command(words.mid(1));
    if (verb.startsWith(QLatin1Char('-'))) // as etcd is called: flags alone
        return qd::node::runCommand(words);
    fprintf(
        stderr, "quarterdeckd: unknown command \"%s\"; see quarterdeckd --help\n",
        qPrintable(verb));
    return 2;
}
