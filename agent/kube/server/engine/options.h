// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/server/engine/listing.h"
#include "shared/net/http/url.h"

/// The options of a request, from its query and body.
namespace qd::kube::server {

inline constexpr qsizetype kMaxManagerLength = 128;

QString queryText(const http::Form &query, QByteArrayView name);
/// Empty if absent. Any value but "false" and "0" is true.
std::optional<bool> queryFlag(const http::Form &query, QByteArrayView name);

/// For a get, list, watch or deletecollection.
struct ReadOptions {
    Filter filter;
    /// Empty: the latest state. 0: any state.
    std::optional<quint64> resourceVersion;
    bool isExact = false; ///< the state at `resourceVersion`, not a later one
    std::optional<Continuation> continuation;
    qint64 limit = 0;
    qint64 timeoutSeconds = 0;
    bool bookmarks = false;
    std::optional<bool> sendInitialEvents;
};
Result<ReadOptions> parseReadOptions(const Route &route, const http::Form &query);

/// The field manager defaults to the product in `userAgent`.
Result<WriteOptions> parseWriteOptions(const http::Form &query, const QByteArray &userAgent);

/// `body` is a DeleteOptions object, or empty. Its fields take precedence over the query's.
Result<DeleteOptions> parseDeleteOptions(const http::Form &query, const QJsonObject &body);

/// A 422 for a parameter. `kind` is "ListOptions", "PatchOptions", ...
Error invalidOptionError(const QString &kind, const QString &field, const QString &message);

} // namespace qd::kube::server
