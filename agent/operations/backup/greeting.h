// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/survivors.h"
#include "shared/async/task.h"

#include <QSslCertificate>

/// Finds out which nodes of a cluster still run. It sends no credentials.
namespace qd::backup {

/// The ID of the cluster of the agent at this address. Fails unless `authority` has certified that
/// agent, and as `machineId` if that is not empty.
Task<QString>
greetAgent(QString address, quint16 port, QSslCertificate authority, QString machineId = {});

/// The IDs of the machines whose agent responds.
Task<QStringList> findResponding(QList<FormerMachine> machines, QSslCertificate authority);

} // namespace qd::backup
