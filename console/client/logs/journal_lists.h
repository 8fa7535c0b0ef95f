// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/protocol/model/journal_query.h"
#include "shared/protocol/model/node.h"

/// What the nodes' journals know without a look at their entries.
namespace qd::logs {

/// What each node has answered, or why it has not.
template <class T>
using PerNode = QList<std::pair<Node, Result<T>>>;

struct FieldValues {
    QByteArrayList items;
    bool more = false; ///< the node has more than an answer holds
};

/// `nodes`: names or ids; empty = all. Errors: code::notFound for a node that there is not.
QFuture<Result<PerNode<QList<JournalBoot>>>>
journalBoots(session::Client &client, const QStringList &nodes);
/// The values that a field has; of no field: the names of all fields.
QFuture<Result<PerNode<FieldValues>>>
journalValues(session::Client &client, const QStringList &nodes, const QString &field);

/// What is to be left of a journal's closed files; 0: any number.
struct Vacuum {
    bool rotate = false; ///< the file that is written to is closed first
    qint64 size = 0;     ///< bytes
    qint64 files = 0;
    qint64 ageUs = 0; ///< no older than that
};
/// Bytes that are free by it.
QFuture<Result<PerNode<qint64>>>
journalVacuum(session::Client &client, const QStringList &nodes, const Vacuum &what);

/// Bytes that the journal's files take.
QFuture<Result<PerNode<qint64>>> journalUsage(session::Client &client, const QStringList &nodes);

/// The lines of `journalctl --list-boots`.
QByteArray bootTable(const QList<JournalBoot> &boots, bool utc);

} // namespace qd::logs
