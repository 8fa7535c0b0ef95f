// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/named_node.h"
#include "console/cli/core/unit_progress.h"

namespace qd::cli {
namespace {

const QString kUnit = QStringLiteral("UNIT");
const QString kSettings = QStringLiteral("NAME=VALUE");

void set(Invocation &run)
{
    withEngine(run, [&run](const session::NodeUnitsApi &engine) {
        const Values &values = run.values();
        const bool runtime = values.has(QStringLiteral("runtime"));
        run.then(engine.set(unitName(values.text(kUnit)), values.all(kSettings), runtime), [&run] {
            run.finish();
        });
    });
}

} // namespace

QD_COMMAND(530)
Applet systemctlSetApplet()
{
    Applet applet;
    applet.words = QStringList{"systemctl", "set-property"};
    applet.summary = "Set a unit's resource limits, immediately and persistently.";
    applet.details = "Properties use unit file syntax. An empty value resets a property.";
    applet.arguments = {
        {kUnit, "unit name, e.g. ssh.service"},
        {kSettings, "assignments, e.g. MemoryMax=200M, CPUQuota=20%, IOWeight=50",
         Argument::Count::Many}};
    applet.options = {nodeOption(), {"runtime", {}, "apply the change only until the next boot"}};
    applet.examples = QStringList{
        "qdctl systemctl set-property ssh.service --node node-2 MemoryMax=200M CPUQuota=20%"};
    applet.run = set;
    return applet;
}

} // namespace qd::cli
