// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/engine/table.h"

/// A node that is cut off keeps serving its last table, which may lack a restriction. So the leader
/// notes the hosts whose restrictions it changes, until the node reports the new table.
///
///     note the hosts ---> store the table ---> the node loads it ---> forget the node's hosts
///
/// A host that a table has never had needs no note, because that node responds with 404.
namespace qd::ingress {

inline const QString kUnconfirmedKey = kRoot + "/unconfirmed";

struct Unconfirmed {
    QString revision;             ///< of the table that settles it
    QMap<QString, QString> hosts; ///< by machine ID, separated by spaces
    QD_FIELDS(revision, hosts)

    /// Adds the hosts of `before` that `after` restricts differently, or lacks.
    void note(const QString &node, const Table &before, const Table &after);
    /// Those of the node's hosts that have a restriction in `table`.
    QStringList openHosts(const QString &node, const Table &table) const;
};

} // namespace qd::ingress
