// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/raft_alarms.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"

#include <QMetaEnum>

namespace qd::cli {
namespace {

void print(Invocation &run, const QList<Alarm> &alarms)
{
    if (alarms.isEmpty()) {
        run.out().line(QStringLiteral("No alarms"));
        return;
    }
    Table table({"SINCE", "KIND", "NODE", "WHAT"});
    for (const Alarm &alarm : alarms) {
        const auto kinds = QMetaEnum::fromType<Alarm::Kind>();
        table.add(QList<Cell>{
            alarm.since.toString(Qt::ISODate),
            {QString::fromLatin1(kinds.valueToKey(int(alarm.kind))), Tone::Bad},
            alarm.name.isEmpty() ? alarm.member : alarm.name,
            alarm.sentence});
    }
    table.print(run.out());
}

void show(Invocation &run)
{
    run.then(run.call(api::kRaftStatus), [&run](const session::Listing<RaftStatus> &raft) {
        const QList<Alarm> alarms = session::alarmsOf(raft.items);
        if (run.json())
            run.out().json(listJson(raft.revision, alarms));
        else
            print(run, alarms);
        if (alarms.isEmpty())
            run.finish();
        else
            run.finish(exit_status::failed);
    });
}

} // namespace

QD_COMMAND(140)
Applet raftAlarmsApplet()
{
    Applet applet;
    applet.words = QStringList{"raft", "alarms"};
    applet.summary = "List alarms: member faults that need attention.";
    applet.details =
        "The alarms are:\n"
        "  NoSpace   The member's disk is nearly full. It rejects writes until space is freed.\n"
        "  Diverged  The member's state differs from the others' and it has stopped.\n"
        "            Remove the node and join it again.\n"
        "  Split     The members' states differ and no quorum agrees.\n"
        "  Corrupt   One of the member's log files or snapshots is damaged.\n"
        "  Unavailable  The external etcd cannot be used.";
    applet.examples = QStringList{"qdctl raft alarms", "qdctl raft alarms --json"};
    applet.exits = QStringList{"0 no alarms are active", "1 at least one alarm is active"};
    applet.run = show;
    return applet;
}

} // namespace qd::cli
