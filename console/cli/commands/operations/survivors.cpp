// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/survivors.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/table.h"
#include "console/cli/core/workload_output.h"
#include "shared/base/visible.h"

namespace qd::cli {
namespace {

void listSurvivors(Invocation &run)
{
    run.then(run.call(api::kVolumeSurvivors), [&run](const api::Items<api::SurvivingCopy> &copies) {
        if (run.json() || copies.items.isEmpty())
            return run.succeed(
                api::toMap(copies).toJsonObject(), "No node is known to have newer data");
        Table table({"COPY", "CLAIM", "STATE", "MESSAGE"});
        for (const api::SurvivingCopy &copy : copies.items)
            table.add(QList<Cell>{copy.id, copy.volume, copy.state, copy.message});
        table.print(run.out());
        run.finish();
    });
}

void adoptSurvivor(Invocation &run)
{
    const api::SurvivorAdoption request{run.values().text("COPY"), run.values().text("into")};
    run.then(run.call(api::kVolumeAdopt, request), [&run, request] {
        run.succeed({{"id", request.id}}, "Adopted " + visible(request.id));
    });
}

void declineSurvivor(Invocation &run)
{
    const QString id = run.values().text("COPY");
    if (!confirmAtPrompt(
            run, "This copy may have writes that the backup lacks.\nContinue without " + id + u'?'))
        return run.fail({code::cancelled, "Cancelled"});
    run.then(run.call(api::kVolumeDecline, {id}), [&run, id] {
        run.succeed({{"id", id}}, "Declined " + visible(id));
    });
}

} // namespace

QD_COMMAND(661)
QList<Applet> survivorApplets()
{
    const Argument copy{"COPY", "as in `qdctl volume survivors`, or its claim as NAMESPACE/NAME"};
    return {
        {.words = {"volume", "survivors"},
         .summary = "List the data on old nodes that is newer than the restored backup.",
         .examples = {"qdctl volume survivors"},
         .run = listSurvivors},
        {.words = {"volume", "adopt"},
         .summary = "Give a volume the data that has survived on an old node.",
         .details = "Its pods restart. The data that it had so far is kept as a fenced copy.",
         .arguments = {copy},
         .options = {singleOption("into", "VOLUME", "the volume or claim (default: its own)")},
         .examples = {"qdctl volume adopt default/data-notes-0"},
         .run = adoptSurvivor},
        {.words = {"volume", "decline"},
         .summary = "Continue with the backup's data instead of a surviving copy.",
         .details = "The copy is fenced. One that belongs to no volume goes to the trash.",
         .arguments = {copy},
         .options = {{"yes", {}, "do not ask for confirmation", QLatin1Char('y')}},
         .examples = {"qdctl volume decline default/data-notes-0"},
         .run = declineSurvivor}};
}

} // namespace qd::cli
