// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/health.h"
#include "console/cli/core/workload_output.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/planned_work.h"

namespace qd::cli {
namespace {

/// The agent waits up to 5 s for the checks of its nodes.
const session::CallOptions kStatesCall{15'000, {}};

QString deadlineText(const QDateTime &until)
{
    return until.toLocalTime().toString(u"yyyy-MM-dd HH:mm");
}

void printStates(Output &out, const QList<ObjectState> &rows)
{
    Table table({"KIND", "NAME", "STATE", "SINCE", "UNTIL", "CAUSE"});
    for (const ObjectState &row : rows)
        table.add(
            {row.kind, visible(row.kind == u"node" ? row.name : row.object), stateCell(row.word()),
             ageText(row.since), deadlineText(row.until), visible(row.cause.simplified())});
    table.print(out);
}

void printWork(Output &out, const QList<PlannedWork> &rows)
{
    Table table({"WORK", "SINCE", "UNTIL", "APPLICATIONS", "REASON"});
    for (const PlannedWork &row : rows)
        table.add(
            {visible(health::titleOf(row)), ageText(row.since), deadlineText(row.until),
             visible(row.applications.join(u',')), visible(row.reason.simplified())});
    table.print(out);
}

template <class Request, class Row>
void listRows(
    Invocation &run, const api::Method<Request, api::Items<Row>> &method, const Request &request,
    void (*print)(Output &, const QList<Row> &))
{
    run.then(run.call(method, request, kStatesCall), [&run, print](const api::Items<Row> &reply) {
        if (run.json())
            run.out().json(api::jsonOf(api::toMap(reply)));
        else
            print(run.out(), reply.items);
        run.finish();
    });
}

} // namespace

QD_COMMAND(51)
QList<Applet> clusterStateApplets()
{
    Applet states;
    states.words = QStringList{"cluster", "states"};
    states.summary = "Show the state of each application, service, unit and node.";
    states.options = {{"kind", "KIND", "only application, service, unit or node"}};
    states.examples =
        QStringList{"qdctl cluster states", "qdctl cluster states --kind node --json"};
    states.run = [](Invocation &run) {
        const api::StateQuery query{run.values().text(QStringLiteral("kind")), {}};
        listRows(run, api::kClusterStates, query, printStates);
    };

    Applet work;
    work.words = QStringList{"cluster", "work"};
    work.summary = "List the running operations, with their deadlines.";
    work.examples = QStringList{"qdctl cluster work"};
    work.run = [](Invocation &run) { listRows(run, api::kClusterWork, {}, printWork); };
    return {states, work};
}

} // namespace qd::cli
