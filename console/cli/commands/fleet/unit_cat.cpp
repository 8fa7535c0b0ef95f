// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/unit_progress.h"

namespace qd::cli {
namespace {

void cat(Invocation &run)
{
    const QString name = unitName(run.values().text(QStringLiteral("UNIT")));
    run.then(run.api().unitCat(name), [&run, name](const session::UnitSource &unit) {
        if (run.json())
            run.out().json({{QStringLiteral("name"), name}, {QStringLiteral("text"), unit.text}});
        else
            run.out().bytes(unit.text.toUtf8());
        run.finish();
    });
}

} // namespace

QD_COMMAND(350)
Applet unitCatApplet()
{
    Applet applet;
    applet.words = QStringList{"unit", "cat"};
    applet.summary = "Print a unit file as it was submitted.";
    applet.arguments = {{"UNIT", "unit name, e.g. hello.service"}};
    applet.examples = QStringList{"qdctl unit cat hello.service"};
    applet.run = cat;
    return applet;
}

} // namespace qd::cli
