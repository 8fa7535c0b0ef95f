// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/event_kinds.h"

#include "shared/options/suggest.h"

namespace qd::cli {
namespace {

/// The groups and their kinds. qml/automations/EventKinds.qml has the same table.
QStringList knownEventKinds()
{
    static const QStringList table{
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
        "volume: fenced pruned replaced lossAccepted adopted declined",
    };
    QStringList kinds;
    for (const QString &row : table) {
        const QString group = row.section(u':', 0, 0);
        kinds += group;
        for (const QString &occurrence : row.split(u' ').mid(1))
            kinds += group + u'.' + occurrence;
    }
    return kinds;
}

} // namespace

void warnAboutEventKinds(Output &out, const QStringList &words)
{
    const QStringList known = knownEventKinds();
    for (const QString &word : words) {
        if (!word.isEmpty() && !known.contains(word))
            out.error(visible(
                "Warning: Unknown event kind \"" + word + "\"." +
                options::didYouMean(word, known)));
    }
}

} // namespace qd::cli
