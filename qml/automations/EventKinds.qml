// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Finds mistyped kinds of events. console/cli/core/event_kinds.cpp has the same table.
QtObject {
    id: kinds

    readonly property var table: [
        "address: assigned moved released",
        "alarm: raised cleared",
        "alert: failed recovered reported",
        "automation: failed missed retrying",
        "autonomy: enabled disabled alone reconnected failed",
        "backup: created verified restored deleted target failed drillPassed drillFailed",
        "cluster: migrated",
        "container: failed error limitNotEnforced",
        "deployment: succeeded refused rolledBack failed",
        "encryption: enabled rotated rewritten",
        "hosts: started updated downtime halted cancelled finished",
        "image: failed collected newer",
        "ingress: enabled disabled ready failed rejected",
        "kube: unavailable",
        "leader: changed",
        "log: gap",
        "logs: failed recovered gap",
        "manifest: problem",
        "metrics: failed recovered",
        "monitoring: changed",
        "network: failed degraded unreachable changed removed",
        "node: joined back lost",
        "pod: failed oomKilled crashLoop unschedulable startFailed dockerRefused",
        "policy: failed recovered repaired",
        "quorum: lost restored unreachable reachable",
        "reboot: queued started rebooting finished cancelled postponed drainIncomplete",
        "reboot: transferFailed uncoordinated lockFreed",
        "release: published withdrawn",
        "rollout: started halted cancelled complete",
        "services: failed recovered repaired",
        "task: begun ended awaitsPromotion",
        "tls: issued failed issuerChanged",
        "trash: added restored purged",
        "unit: placed moved failed restarting crashLoop",
        "update: staged installing complete rolledBack failed deltaFailed upstreamFailed",
        "update: listenFailed",
        "volume: failover synchronised degraded converted moving moved moveAbandoned blocked",
        "volume: fenced pruned replaced lossAccepted adopted declined"]
    // The groups, such as "unit", and the kinds, such as "unit.failed".
    readonly property var known: kinds.table.reduce((all, row) => {
        const [group, ...occurrences] = row.split(/:? /);
        return all.concat([group], occurrences.map(each => `${group}.${each}`));
    }, [])

    // The number of letters that must be changed, added or removed.
    function distance(from: string, to: string): int {
        let costs = Array.from({"length": to.length + 1}, (_, at) => at);
        for (let i = 0; i < from.length; ++i) {
            const next = [i + 1];
            for (let j = 0; j < to.length; ++j)
                next.push(Math.min(next[j] + 1, costs[j + 1] + 1, costs[j] + (from[i] !== to[j])));
            costs = next;
        }
        return costs[to.length];
    }
    // Describes the first unknown word of a list. Empty if there is none.
    function problemOf(list: string): string {
        const word = list.split(/[\s,]+/).find(each => each !== "" && !kinds.known.includes(each));
        if (word === undefined)
            return "";
        const costs = kinds.known.map(each => kinds.distance(word.slice(0, 40), each));
        const minimum = Math.min(...costs);
        return minimum > Math.min(3, word.length / 2)
                ? qsTr("Unknown event \"%1\".").arg(word)
                : qsTr("Unknown event \"%1\". Did you mean \"%2\"?").arg(word)
                      .arg(kinds.known[costs.indexOf(minimum)]);
    }
}
