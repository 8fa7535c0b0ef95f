// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/defaults.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/table.h"
#include "shared/base/visible.h"

namespace qd::cli {
namespace {

using DefaultRows = api::Items<api::DefaultStatus>;

/// Empty if it affects no workload.
QString affectedText(const api::DefaultStatus &row)
{
    if (row.affected.isEmpty())
        return {};
    const qsizetype more = row.affectedCount - row.affected.size();
    return row.name + " affects " + row.affected.join(", ") +
           (more > 0 ? QStringLiteral(" and %1 more").arg(more) : QString());
}

void listDefaults(Invocation &run)
{
    run.then(run.call(api::kDefaultsList), [&run](const DefaultRows &rows) {
        if (run.json())
            return run.succeed(api::toMap(rows).toJsonObject(), {});
        Table table({"NAME", "RELEASE", "STATE", "EFFECT"});
        for (const api::DefaultStatus &row : rows.items) {
            const Cell state(row.state, row.state == u"off" ? Tone::Warning : Tone::Good);
            table.add(QList<Cell>{row.name, row.release, state, row.effect});
        }
        table.print(run.out());
        for (const api::DefaultStatus &row : rows.items) {
            if (!row.affected.isEmpty())
                run.out().line(visible(affectedText(row)));
        }
        run.finish();
    });
}

void adoptInTurn(Invocation &run, const QStringList &names, qsizetype next)
{
    if (next == names.size())
        return run.succeed(
            {{"items", QJsonArray::fromStringList(names)}},
            names.isEmpty() ? "The cluster has every default" : "Done");
    const session::CallOptions patient{200'000, {}};
    run.then(run.call(api::kDefaultsAdopt, {names.at(next)}, patient), [&run, names, next] {
        if (!run.json())
            run.out().line("Adopted " + visible(names.at(next)));
        adoptInTurn(run, names, next + 1);
    });
}

void adoptDefaults(Invocation &run)
{
    const QStringList named = run.values().all("NAME");
    if (named.isEmpty() != run.values().has("all"))
        return run.wrongUsage("Give either names or --all");
    run.then(run.call(api::kDefaultsList), [&run, named](const DefaultRows &rows) {
        for (const QString &name : named) { // before anything changes
            if (std::ranges::count(rows.items, name, &api::DefaultStatus::name) == 0)
                return run.fail(
                    {code::notFound, "Unknown default \"" + name +
                                         "\"; qdctl cluster defaults list has the names"});
        }
        QStringList chosen;
        QStringList consequences;
        for (const api::DefaultStatus &row : rows.items) {
            if (named.isEmpty() ? row.state != u"off" : !named.contains(row.name))
                continue;
            chosen.append(row.name);
            if (row.state != u"on")
                consequences << row.name + ": " + row.effect << affectedText(row);
        }
        consequences.removeAll(QString());
        if (!confirmLosses(run, consequences, "Adopt these defaults?"))
            return run.fail({code::cancelled, "Cancelled"});
        adoptInTurn(run, chosen, 0);
    });
}

} // namespace

QD_COMMAND(126)
QList<Applet> defaultsApplets()
{
    return {
        {.words = {"cluster", "defaults", "list"},
         .summary = "Show which defaults of new clusters this one lacks, and what they affect.",
         .examples = {"qdctl cluster defaults list"},
         .run = listDefaults},
        {.words = {"cluster", "defaults", "adopt"},
         .summary = "Turn on defaults that an upgrade has left off.",
         .details = "It prints their effects and the affected workloads first. Upgrade every node\n"
                    "before you adopt one: an older agent ignores it.",
         .arguments = {{"NAME", "as in `qdctl cluster defaults list`", Argument::Count::Any}},
         .options =
             {{"all", {}, "adopt every default that is off"},
              {"yes", {}, "do not ask for confirmation", QLatin1Char('y')}},
         .examples =
             {"qdctl cluster defaults adopt preemption", "qdctl cluster defaults adopt --all"},
         .run = adoptDefaults}};
}

} // namespace qd::cli
