// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/unit_progress.h"

namespace qd::cli {
namespace {

void destroyNext(Invocation &run, QStringList names)
{
    if (names.isEmpty()) {
        run.finish();
        return;
    }
    const QString name = names.takeFirst();
    run.then(run.api().unitDestroy(name), [&run, names, name] {
        if (run.json())
            run.out().jsonLine({{QStringLiteral("destroyed"), name}});
        else
            run.out().line(QStringLiteral("%1 destroyed").arg(name));
        destroyNext(run, names);
    });
}

bool confirmDestroy(Invocation &run, const QStringList &names)
{
    return confirmAtPrompt(
        run,
        QStringLiteral("The units stop, and the cluster's copies of their unit files are deleted.\n"
                       "Destroy %1?")
            .arg(names.join(QStringLiteral(", "))));
}

void destroy(Invocation &run)
{
    const QStringList names = unitNames(run.values().all(QStringLiteral("UNIT")));
    if (!confirmDestroy(run, names))
        return run.fail(
            {code::conflict, QStringLiteral("Cancelled; no unit was destroyed."), {}, {}});
    destroyNext(run, names);
}

} // namespace

QD_COMMAND(340)
Applet unitDestroyApplet()
{
    Applet applet;
    applet.words = QStringList{"unit", "destroy"};
    applet.summary = "Stop units and remove them from the cluster.";
    applet.arguments = {{"UNIT", "unit name, e.g. hello.service", Argument::Count::Many}};
    applet.details = "Asks for confirmation when typed at a shell prompt, but never in a script.";
    applet.options = {{"yes", {}, "do not ask for confirmation"}};
    applet.examples = QStringList{"qdctl unit destroy hello.service"};
    applet.run = destroy;
    return applet;
}

} // namespace qd::cli
