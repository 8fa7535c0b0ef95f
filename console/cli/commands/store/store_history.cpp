// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/store_answer.h"
#include "console/cli/core/table.h"
#include "console/client/api/store_event_lines.h"

#include <QJsonArray>

namespace qd::cli {
namespace {

constexpr qsizetype kShownOfValue = 40;

QString shownValue(const StoreEntry &entry)
{
    if (entry.dir)
        return QStringLiteral("(folder)");
    const QString value = QString::fromUtf8(entry.value.left(4 * kShownOfValue));
    return value.size() > kShownOfValue ? value.left(kShownOfValue) + QChar(0x2026) : value;
}

void printTable(Invocation &run, const session::StoreHistory &history)
{
    Table table({"INDEX", "ACTION", "KEY", "OLD", "NEW"});
    for (const session::StoreEvent &event : history.events) {
        const QString before = event.previous ? shownValue(*event.previous) : QString();
        table.add(
            {event.index, event.action, event.entry.key, before,
             session::isRemoval(event) ? QString() : shownValue(event.entry)});
    }
    table.print(run.out());
    // Part of what is told, not of the list: a key without a line may have changed before.
    run.out().note(historyNote(history));
}

void show(Invocation &run)
{
    const Values &values = run.values();
    run.then(
        run.api().storeHistory(
            values.text(QStringLiteral("KEY")), values.has(QStringLiteral("recursive"))),
        [&run](const session::StoreHistory &history) {
            if (run.json()) {
                QJsonArray events;
                for (const session::StoreEvent &event : history.events)
                    events.append(eventJson(event));
                run.out().json(
                    {{QStringLiteral("from"), history.from},
                     {QStringLiteral("to"), history.to},
                     {QStringLiteral("events"), events}});
            } else {
                printTable(run, history);
            }
            run.finish();
        });
}

} // namespace

QD_COMMAND(230)
Applet storeHistoryApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "history"};
    applet.summary = "Show the recent changes to a key, oldest first.";
    applet.details =
        "The store keeps the last 1,000 events across all keys; older events are not available.\n"
        "Refreshing a TTL does not create an event.";
    applet.arguments = {{"KEY", "key path, e.g. /app/colour", Argument::Count::One, true}};
    applet.options = {{"recursive", {}, "include all keys below KEY", QLatin1Char('r')}};
    applet.examples =
        QStringList{"qdctl store history /app/colour", "qdctl store history -r /app --json"};
    applet.run = show;
    return applet;
}

} // namespace qd::cli
