// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/advice.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/storage.h"

namespace qd::health {
namespace {

/// Those whose data a backup could hold, unless their owners have opted out.
QStringList claimsWorthSaving(const kube::State &state)
{
    QStringList claims;
    for (const auto &[key, claim] : state.all(kube::kinds::kClaim)) {
        const kube::ObjectPtr volume = kube::kinds::boundVolumeOf(state, *claim);
        if (volume && !kube::kinds::managingNodeOf(*volume).isEmpty() && !claim->deleting &&
            !kube::kinds::isEphemeralClaim(*claim) &&
            kube::annotationOf(claim->json, "quarterdeck/backup") != u"false")
            claims.append(key.ns + u'/' + key.name);
    }
    return claims;
}

/// Empty if volumes are backed up.
QString backupGapOf(const BackupStatus &backups, const QDateTime &now)
{
    if (backups.target.isEmpty())
        return "Backups have no target";
    if (backups.volumes == u"none")
        return "Backups include no volumes";
    const bool isRecent =
        backups.lastSuccess.isValid() && backups.lastSuccess.addDays(kRecentBackupDays) >= now;
    if (backups.schedule.isEmpty() && !isRecent)
        return "Backups have no schedule, and none is recent";
    return {};
}

} // namespace

Problems adviceFor(const ClusterFacts &facts, const kube::State &state, const BackupStatus &backups)
{
    Problems advice;
    if (const QString gap = backupGapOf(backups, facts.now); !gap.isEmpty()) {
        if (const QStringList claims = claimsWorthSaving(state); !claims.isEmpty())
            advice.append(problemOf(
                "backup.none", Severity::Warning, {"backup", "backup"},
                gap + ". At risk: " + claims.join(", ")));
    }
    if (std::ranges::count_if(facts.nodes, &Node::isVoter) == 2 && !facts.usesExternalEtcd)
        advice.append(problemOf(
            "cluster.twoVoters", Severity::Warning, {}, "A quorum of two voters needs both"));
    return advice;
}

} // namespace qd::health
