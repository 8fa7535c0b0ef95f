// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/requests.h"
#include "shared/async/task.h"
#include "shared/protocol/model/etcd_error.h"

/// Awaitable store operations. The store must outlive each task.
namespace qd::store {

Task<Event> get(StoreClient &store, const GetRequest &request);
/// A linearizable read of a key, or of a directory and its direct children.
Task<Event> quorumGet(StoreClient &store, const QString &key);
/// A linearizable read of a whole subtree.
Task<Event> quorumList(StoreClient &store, const QString &key);
Task<Event> write(StoreClient &store, const WriteRequest &request);

/// The store's index at the time of a response, which may be an etcd error.
quint64 storeIndex(const Result<Event> &response);

/// Computes a key's next value. `stored` is the current value, or code::keyNotFound.
using KeyEdit = std::function<Result<QByteArray>(const Result<QByteArray> &stored)>;

struct EditOptions {
    int maxAttempts = 20;
    /// Only for edits that can be applied twice.
    bool retryUnknownOutcome = false;
    /// Returned when the attempts run out, instead of the last write's error.
    std::optional<Error> exhausted = {};
};

/// Reads the key with a quorum, edits it and writes it back with compare-and-swap. Starts again
/// after a lost race. Writes nothing if the value is unchanged; a missing key counts as empty.
Task<>
editKey(StoreClient &store, const QString &key, KeyEdit edit, const EditOptions &options = {});

} // namespace qd::store
