// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/store_import.h"
#include "console/cli/core/future_progress.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"
#include "shared/os/text_file.h"

namespace qd::cli {
namespace {

using session::ImportStep;
using Plan = QList<ImportStep>;

std::optional<session::StoreFile> fileOf(Invocation &run)
{
    const QString path = run.values().text(QStringLiteral("FILE"));
    const auto text = readTextFileOrStdin(path, kMaxStoreExportBytes);
    const auto parsed = text ? session::storeFileFrom(*text) : fail(text.error());
    if (!parsed) {
        run.fail(parsed.error());
        return std::nullopt;
    }
    return *parsed;
}

Tone toneOf(ImportStep::State state)
{
    switch (state) {
    case ImportStep::State::New:
        return Tone::Good;
    case ImportStep::State::Changed:
        return Tone::Warning;
    case ImportStep::State::Blocked:
        return Tone::Bad;
    case ImportStep::State::Same:
        break;
    }
    return Tone::Faint;
}

QString countText(const Plan &plan)
{
    const auto count = session::countOf(plan);
    QString out = QStringLiteral("%1 new, %2 changed, %3 unchanged")
                      .arg(count.fresh)
                      .arg(count.changed)
                      .arg(count.same);
    if (count.blocked > 0)
        out += QStringLiteral(", %1 blocked").arg(count.blocked);
    return out;
}

void printPlan(Invocation &run, const Plan &plan)
{
    if (run.json())
        return;
    Table table({"STATE", "KEY", "WHY"});
    for (const ImportStep &step : plan) {
        const QString key = step.wanted.dir ? step.wanted.key + QLatin1Char('/') : step.wanted.key;
        if (step.state != ImportStep::State::Same)
            table.add({Cell(session::stateText(step.state), toneOf(step.state)), key, step.why});
    }
    if (!table.isEmpty())
        table.print(run.out());
    run.out().line(countText(plan));
}

void tellOutcome(Invocation &run, const Plan &plan, const session::ImportOutcome &outcome)
{
    if (run.json())
        run.out().json(session::importJson(plan, outcome));
    else
        run.out().line(QStringLiteral("written: %1").arg(outcome.written));
    for (const session::ImportFailure &failure : outcome.failures)
        run.out().error(QStringLiteral("%1: %2").arg(visible(failure.key), failure.error.text()));
    const int blocked = session::countOf(plan).blocked;
    if (blocked > 0)
        run.out().error(
            blocked == 1
                ? QStringLiteral("One key is blocked and was not written.")
                : QStringLiteral("%1 keys are blocked and were not written.").arg(blocked));
    const bool whole = outcome.failures.isEmpty() && blocked == 0;
    run.finish(whole ? exit_status::done : exit_status::failed);
}

void act(Invocation &run, const Plan &plan)
{
    printPlan(run, plan);
    if (run.values().has(QStringLiteral("yes"))) {
        run.then(
            withProgress(
                run, QStringLiteral("Importing keys"), plan.size(),
                session::runImport(run.client(), plan)),
            [&run, plan](const session::ImportOutcome &outcome) {
                tellOutcome(run, plan, outcome);
            });
        return;
    }
    if (run.json())
        run.out().json(session::importJson(plan, {}));
    else if (session::countOf(plan).writes() > 0)
        run.out().note(QStringLiteral("Nothing was written. Add --yes to apply the changes."));
    run.finish();
}

void import(Invocation &run)
{
    const auto file = fileOf(run);
    if (!file)
        return;
    if (!file->omittedSecrets.isEmpty())
        run.out().note(
            QStringLiteral("The export omits Secrets (%1). Those of this cluster stay as they are.")
                .arg(file->omittedSecrets.size()));
    const QString to = run.values().text(QStringLiteral("to"));
    run.then(
        session::plannedImport(run.client(), *file, to.isEmpty() ? file->key : to),
        [&run](const Plan &plan) { act(run, plan); });
}

} // namespace

QD_COMMAND(250)
Applet storeImportApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "import"};
    applet.summary = "Preview an import, or apply it with --yes.";
    applet.details =
        "Each key is reported as new, changed, same or blocked. A key is blocked if a directory\n"
        "exists where the file has a key, or the reverse. Keys that are not in the file are\n"
        "kept. A key that changes between the preview and the write is skipped and reported.";
    applet.arguments = {{"FILE", "file written by `store export`, or - for standard input"}};
    applet.options = {
        {"to", "KEY", "import below KEY instead of the original location"},
        {"yes", {}, "apply the changes", QLatin1Char('y')}};
    applet.options.first().isGuard = true; // an empty --to would overwrite the original keys
    applet.examples = QStringList{
        "qdctl store import app.json", "qdctl store import app.json --to /copy --yes",
        "qdctl store import - --yes <app.json"};
    applet.exits =
        QStringList{"1 a key was blocked or changed concurrently, or the request failed"};
    applet.run = import;
    return applet;
}

} // namespace qd::cli
