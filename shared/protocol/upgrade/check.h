// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/backup.h"
#include "shared/protocol/upgrade/finding.h"
#include "shared/protocol/upgrade/history.h"

#include <QMap>

/// The check before an upgrade. Pure. A client runs it while the nodes still have the previous
/// release, and the leader runs it again before the migration.
namespace qd::upgrade {

/// A directory of the store. Each key below it is the ID of a finding that an admin has accepted.
inline const QString kAcceptedDirectory = QStringLiteral("/_qd/upgrade/accepted");

/// Of the Secrets, only the revisions of applications are needed.
inline constexpr const char *kCheckedKinds[] = {
    "CronJob",       "DaemonSet", "Deployment",
    "Ingress",       "Job",       "Node",
    "PriorityClass", "Pod",       "ReplicationController",
    "ReplicaSet",    "Secret",    "Service",
    "StatefulSet",   "Namespace", "NetworkPolicy",
    "RoleBinding"};

struct Facts {
    QJsonObject system;         ///< the namespace kube-system; empty if Kubernetes is not in use
    QList<QJsonObject> objects; ///< of kCheckedKinds
    QMap<QString, QStringList> scriptAdditions; ///< qtAdditionsIn(), by the name of the automation
    QSet<QString> accepted;
    QMap<QString, QStringList> unconsentedCalls = {}; ///< unconsentedCallsIn(), likewise
    /// The cluster's unit files by name, while a node has the previous release's unit engine.
    QMap<QString, QString> unitFiles = {};
    /// Those of inconsistentApplications() whose automatic updates take a backup. The migration
    /// does not depend on them, so only a client reads them.
    QStringList blockedUpdates = {};
    /// The digests of the nodes' images. Likewise, only a client reads them.
    std::optional<QSet<QString>> images = {};
};

/// The applications, as NAMESPACE/NAME, with a claim that is inconsistent in its last backup.
/// `backups` are oldest first.
QStringList
inconsistentApplications(const QList<QJsonObject> &objects, const QList<Backup> &backups);

/// False once the migration has ended. A cluster without `system` has no record of that.
bool needsCheck(const QJsonObject &system);

/// What the rules of this release would hurt, without what has been accepted. Sorted by ID.
Findings check(const Facts &facts);

} // namespace qd::upgrade
