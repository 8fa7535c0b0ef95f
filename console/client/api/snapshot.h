// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/formats/codec/codec.h"
#include "shared/protocol/api/methods/cluster.h"

namespace qd::session {

struct Snapshot {
    qint64 revision = 0;
    QList<QCborMap> rows;
};

/// The rows of a live collection as they are now. However many there are: unlike the answer of a
/// call they need not fit into one frame. Errors: the collection's, code::unreachable when the
/// connection is lost meanwhile and the client does not fail over, code::deadline.
QFuture<Result<Snapshot>> snapshot(
    Client &client, const QString &collection, const QCborMap &params = {},
    int deadlineMs = 30'000);

/// Decodes the rows of a snapshot. A row that is not a T fails all of it.
template <class T>
Result<api::Listing<T>> decodeSnapshot(const Result<Snapshot> &all)
{
    QD_TRY(all);
    api::Listing<T> out{all->revision, {}};
    for (const QCborMap &row : all->rows) {
        QD_TRY_ASSIGN(item, codec::fromCbor<T>(row));
        out.items.append(*item);
    }
    return out;
}

} // namespace qd::session
