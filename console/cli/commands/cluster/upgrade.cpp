// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/client/upgrade/upgrade_check.h"
#include "shared/base/visible.h"

#include <QJsonArray>

namespace qd::cli {
namespace {

QJsonObject findingsAsJson(const upgrade::Findings &findings)
{
    QJsonArray rows;
    for (const upgrade::Finding &each : findings) {
        rows += QJsonObject{
            {"id", each.id()},
            {"rule", each.rule},
            {"object", each.object},
            {"effect", each.effect},
            {"remedy", each.remedy}};
    }
    return {{"findings", rows}};
}

Task<> checkUpgrade(Invocation *run)
{
    QD_CO_TRY_ASSIGN(findings, co_await upgrade::checkCluster(run->client()));
    if (findings->isEmpty()) {
        run->succeed(findingsAsJson({}), "Nothing needs a decision.");
        co_return {};
    }

    if (run->json()) {
        run->out().json(findingsAsJson(*findings));
    } else {
        for (const upgrade::Finding &each : *findings) {
            run->out().line(visible(each.id()));
            run->out().line("  " + visible(each.effect) + u'.');
            run->out().line("  " + visible(each.remedy) + ".\n");
        }
        run->out().error("Change each of these objects, or accept its effect with qdctl cluster "
                         "upgrade accept ID");
    }
    run->finish(exit_status::failed);
    co_return {};
}

Task<> acceptFindings(Invocation *run)
{
    const QStringList ids = run->values().all("ID");
    if (ids.isEmpty() != run->values().has("all")) {
        run->wrongUsage("Give either IDs or --all");
        co_return {};
    }
    QD_CO_TRY_ASSIGN(findings, co_await upgrade::checkCluster(run->client()));
    for (const QString &id : ids) {
        if (std::ranges::count(*findings, id, &upgrade::Finding::id) == 0)
            co_return fail(
                code::notFound, "Nothing with the ID \"" + id +
                                    "\" needs a decision; see qdctl cluster upgrade check");
    }
    upgrade::Findings chosen = *findings;
    chosen.removeIf(
        [&ids](const auto &each) { return !ids.isEmpty() && !ids.contains(each.id()); });

    QStringList effects;
    for (const upgrade::Finding &each : std::as_const(chosen))
        effects += each.object + ": " + each.effect;
    if (!confirmLosses(*run, effects, "Accept these effects?"))
        co_return fail(code::cancelled, "Cancelled");
    for (const upgrade::Finding &each : std::as_const(chosen))
        QD_CO_TRY(co_await upgrade::accept(run->client(), each));
    run->succeed(
        findingsAsJson(chosen), chosen.isEmpty() ? "Nothing needs a decision." : "Accepted.");
    co_return {};
}

auto runningUpgradeTask(Task<> (*task)(Invocation *))
{
    return [task](Invocation &run) {
        task(&run).spawn(run.keep(std::make_unique<QObject>()), [&run](const Result<void> &result) {
            if (!result)
                run.fail(result.error());
        });
    };
}

} // namespace

QD_COMMAND(126)
QList<Applet> upgradeApplets()
{
    return {
        {.words = {"cluster", "upgrade", "check"},
         .summary = "List what an upgrade to this release would hurt.",
         .details = "Run it with the new qdctl, before the nodes are upgraded. It changes nothing.",
         .examples = {"qdctl cluster upgrade check"},
         .exits = {"1 something needs a decision, or the request failed"},
         .run = runningUpgradeTask(checkUpgrade)},
        {.words = {"cluster", "upgrade", "accept"},
         .summary = "Accept effects that qdctl cluster upgrade check has listed.",
         .arguments = {{"ID", "as in `qdctl cluster upgrade check`", Argument::Count::Any}},
         .options =
             {{"all", {}, "accept all of them"},
              {"yes", {}, "do not ask for confirmation", QLatin1Char('y')}},
         .examples =
             {"qdctl cluster upgrade accept disk-limits:Deployment/default/cache",
              "qdctl cluster upgrade accept --all"},
         .run = runningUpgradeTask(acceptFindings)}};
}

} // namespace qd::cli
