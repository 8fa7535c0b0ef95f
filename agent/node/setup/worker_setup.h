// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/worker_membership.h"

#include <QDeadlineTimer>

namespace qd::node {

/// The contents of NodePaths::workerIdentity().
struct WorkerIdentity {
    int version = 1;
    QString clusterId;
    QString clusterName;
    QString machineId;
    QString name;
    QString address;
    QList<api::Voter> voters; ///< as last known
    bool removed = false;
    QD_FIELDS(version, clusterId, clusterName, machineId, name, address, voters, removed)
};

/// Whether the state directory is a worker's, or that of a voter which has just been demoted.
bool isWorkerFolder(const NodePaths &paths);
Result<WorkerIdentity> loadWorkerIdentity(const NodePaths &paths);
Result<void> saveWorkerIdentity(const NodePaths &paths, const WorkerIdentity &identity);
/// Deletes the log, the CA's key and the voter's identity, in an order that a crash can resume.
Result<void> discardVoterState(const NodePaths &paths);

/// A request without a secret, for the key in the worker directory. Creates the key if needed, so
/// a join whose response was lost can be repeated.
Result<api::WorkerJoinRequest> makeWorkerRequest(const Config &config);
Result<WorkerIdentity> saveJoinedWorker(
    const NodePaths &paths, const api::WorkerJoinRequest &request,
    const api::WorkerJoinReply &reply);

/// The address from which this machine reaches `ip`; empty without a route. Sends nothing.
QString localAddressTowards(const QString &ip);

/// Joins through the first of `peers` (ADDRESS or ADDRESS:PORT) that accepts, and retries
/// temporary failures for `patience`. The token's secret is sent only to the CA that it names.
Task<WorkerIdentity>
joinAsWorker(Config config, QString token, QStringList peers, QDeadlineTimer patience);

} // namespace qd::node
