// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/programs.h"

#include "agent/containers/rkt/cli/commands.h"

#include <QFileInfo>
#include <sys/stat.h>

namespace qd::appc {
namespace {

Result<int> printRktVersion(const CommandLine &)
{
    printLine(
        "rkt version " + kRktVersion + "\nappc version " + kSpecVersion +
        "\nQuarterdeck version " QD_VERSION);
    return 0;
}

Result<int> refuseApiService(const CommandLine &)
{
    return fail(
        code::unsupported,
        "not supported; the agent's methods container.list and image.list report pods and images");
}

Program rktProgram()
{
    QList<Subcommand> commands = runCommands() + podCommands() + imageCommands();
    commands.append({"version", "", "Print the version", {}, printRktVersion});
    commands.append(
        {"api-service",
         "",
         "Not supported; use qdctl or the control protocol",
         {},
         refuseApiService});
    std::sort(commands.begin(), commands.end(), [](const Subcommand &a, const Subcommand &b) {
        return qstrcmp(a.name, b.name) < 0;
    });
    return {
        "rkt", kRktVersion,
        "debug dir help insecure-options insecure-skip-verify local-config system-config "
        "trust-keys-from-https",
        commands};
}

} // namespace

std::optional<int> runIfNamed(const QStringList &arguments)
{
    static const QMap<QString, Program (*)()> programs{
        {"rkt", rktProgram}, {"actool", actoolProgram}, {"docker2aci", docker2aciProgram}};
    const auto named = programs.value(QFileInfo(arguments.value(0)).fileName());
    const auto program = named ? named : programs.value(arguments.value(1));
    if (program == nullptr)
        return std::nullopt;
    umask(022); // for the directories that an image implies
    return dispatch(program(), arguments.mid(named ? 1 : 2));
}

} // namespace qd::appc
