// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/commands.h"
#include "shared/base/locale_warning.h"
#include "shared/base/terminal_filter.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <csignal>
#include <cstdio>
#include <unistd.h>

int main(int argc, char *argv[])
{
    qd::ignoreLocaleWarning();
    qd::filterTerminalOutput();
    // Without a handler, the first process of a container ignores these signals.
    for (const int signal : {SIGTERM, SIGINT})
        std::signal(signal, [](int) { _exit(0); });
    const QCoreApplication application(argc, argv);
    QStringList arguments = QCoreApplication::arguments();
    QString command = QFileInfo(arguments.takeFirst()).fileName();
    if (command != u"confd" && command != u"vulcand" && !arguments.isEmpty())
        command = arguments.takeFirst();
    if (command == u"confd")
        return qd::balancer::runConfd(arguments);
    if (command == u"vulcand")
        return qd::balancer::runRouter(arguments);
    const bool wantsHelp = command == u"--help" || command == u"-h";
    std::fputs(
        "usage: quarterdeck-balancer COMMAND [FLAGS]\n\n"
        "  confd    render configuration files from keys in the store\n"
        "  vulcand  route HTTP requests as keys in the store say\n",
        wantsHelp ? stdout : stderr);
    return wantsHelp ? 0 : 2;
}
