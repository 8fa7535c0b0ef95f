// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QFileInfo>
#include <QString>

namespace qd::node {

/// Where a node keeps things. Every absolute path goes through here, so that two nodes run in one
/// process in a test (architecture.md 3, 10).
struct NodePaths {
    QString state = QStringLiteral("/var/lib/quarterdeck");
    QString run = QStringLiteral("/run/quarterdeck");
    QString log = QStringLiteral("/var/log");
    QString walFolder; ///< empty: in the state folder

    /// The store's log and snapshots.
    QString wal() const { return walFolder.isEmpty() ? state + QStringLiteral("/wal") : walFolder; }
    QString pki() const { return state + QStringLiteral("/pki"); }
    QString identity() const { return state + QStringLiteral("/identity.json"); }
    /// Exists if the cluster's store is an external etcd.
    QString externalEtcd() const { return state + QStringLiteral("/external-etcd.json"); }
    /// A worker's key, certificates and identity. It has neither pki() nor identity().
    QString worker() const { return state + QStringLiteral("/worker"); }
    QString workerIdentity() const { return worker() + QStringLiteral("/worker.json"); }
    QString bootId() const { return state + QStringLiteral("/boot_id"); }
    /// There while --force-new-cluster stays that has been done.
    QString madeAlone() const { return state + QStringLiteral("/made_alone"); }
    /// Exists from the first start of a backup until its launched units are held.
    QString restored() const { return state + QStringLiteral("/restored"); }
    /// Exists from a forced recovery until the replicated volumes' records are marked as uncertain.
    QString recovered() const { return state + QStringLiteral("/recovered"); }
    QString lock() const { return state + QStringLiteral("/lock"); }
    QString unitBus() const { return run + QStringLiteral("/unitd.sock"); }
    QString fleetUnits() const { return run + QStringLiteral("/fleet/units"); }
    /// What the guard of units' leases has to know.
    QString fleetLeases() const { return run + QStringLiteral("/fleet"); }
    /// /run/fleet.sock, where fleetctl looks for it, or else beside the other folder.
    QString fleetSocket() const { return QFileInfo(run).path() + QStringLiteral("/fleet.sock"); }
    QString journal() const { return log + QStringLiteral("/journal"); }
};

} // namespace qd::node
