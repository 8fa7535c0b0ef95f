// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/scripting/bundle.h"

namespace qd::cli {

QD_COMMAND(413)
Applet scriptBundleApplet()
{
    Applet applet;
    applet.words = QStringList{"script-bundle"};
    applet.summary = "Print a script as an automation stores it (started by the console).";
    applet.arguments = {{"FILE", "the script"}};
    applet.examples = QStringList{"qdctl script-bundle report.ts"};
    applet.hidden = true;
    applet.json = false;
    applet.needsCluster = false;
    applet.run = [](Invocation &run) {
        const auto script = scripting::bundleScript(run.values().text("FILE"));
        if (!script)
            return run.fail(script.error());
        run.out().bytes(script->toUtf8());
        run.finish();
    };
    return applet;
}

} // namespace qd::cli
