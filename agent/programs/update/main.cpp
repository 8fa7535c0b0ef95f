// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/commands.h"
#include "shared/base/locale_warning.h"
#include "shared/base/terminal_filter.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <cstdio>

namespace {

struct Command {
    const char *name;
    const char *summary;
    int (*run)(const QStringList &);
};

constexpr Command kCommands[] = {
    {"calicoctl", "manage network policy profiles", qd::update::tools::runCalicoctl},
    {"cgpt", "show and change the boot flags of the slots", qd::update::tools::runCgpt},
    {"locksmithctl", "manage the reboot lock", qd::update::tools::runLocksmithctl},
    {"release", "sign, inspect, install and boot releases", qd::update::tools::runReleaseTool},
    {"update_engine_client", "check for and install updates",
     qd::update::tools::runUpdateEngineClient},
};

} // namespace

int main(int argc, char *argv[])
{
    qd::ignoreLocaleWarning();
    qd::filterTerminalOutput();
    const QCoreApplication application(argc, argv);
    const QStringList arguments = QCoreApplication::arguments();
    for (const Command &command : kCommands) {
        if (QFileInfo(arguments.first()).fileName() == command.name)
            return command.run(arguments.mid(1));
    }
    for (const Command &command : kCommands) {
        if (arguments.value(1) == command.name)
            return command.run(arguments.mid(2));
    }
    const bool wantsHelp = arguments.value(1) == "--help" || arguments.value(1) == "-h";
    FILE *const out = wantsHelp ? stdout : stderr;
    fprintf(out, "usage: quarterdeck-update COMMAND [ARGUMENTS]\n\n");
    for (const Command &command : kCommands)
        fprintf(out, "  %-22s%s\n", command.name, command.summary);
    return wantsHelp ? 0 : 2;
}
