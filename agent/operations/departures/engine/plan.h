// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/policy.h"
#include "shared/protocol/health/problems.h"

/// What a removed voter still holds. Pure.
///
/// A voter's record outlasts its removal. It names the CA whose key is on the machine's disk, and
/// lists the consoles of the machine's root. Earlier agents wrote no such list, so a console that
/// one of them paired is recognized by its name, "root@" and that of the node.
namespace qd::departures {

struct Worker {
    QString machineId;
    QString name;
};

struct Cluster {
    access::State access;
    QList<Worker> workers = {};
    qint64 nowSeconds = 0;
};

/// Root's keys on the machines that have left. None while no other admin is valid.
QStringList keysToRevoke(const Cluster &cluster);
/// The records of the removed voters on this machine that are not yet marked as wiped.
QStringList keysToMarkWiped(const access::State &state, const QString &machineId);
/// One row for each removed voter that may have the key of the current or the next CA.
health::Problems exposures(const Cluster &cluster);
/// The agents ignore the dates of their CA, but kubectl and the clients in pods do not.
health::Problems invalidCa(const QSslCertificate &ca, const QDateTime &now);

} // namespace qd::departures
