// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/kube/server/engine/authorization.h"
#include "shared/async/request_queue.h"
#include "shared/net/http/answer.h"
#include "shared/net/http/url.h"

namespace qd::kube::server {

struct ParsedBody {
    Result<QJsonValue> content;
    QStringList duplicateFields;
};

/// A copy of an HTTP request, which outlives the handler's call.
struct Call {
    Call(const http::Request &request, http::Answer response);

    /// Refers to this object's members.
    http::Request request() const;
    QByteArray header(QByteArrayView name) const;
    /// Adds a function that is called with the response's status, possibly after this object is
    /// gone.
    void observe(const std::function<void(int)> &observer);

    http::Answer answer;
    http::Method method;
    QByteArray methodName;
    QByteArray path;
    QByteArray rawQuery;
    QByteArray body;
    std::vector<std::pair<QByteArray, QByteArray>> headers;

    // Set before a handler runs.
    User user;
    QString certificate; ///< of the caller, also if `user` is impersonated
    http::Form query;
    Route route;                              ///< `name` is also set by a create
    std::shared_ptr<const ParsedBody> parsed; ///< only of a large body

    bool isDryRun = false; ///< set by the handler

private:
    std::function<void(int)> m_observers;
};
using CallPtr = std::shared_ptr<Call>;

http::Response jsonResponse(int status, const QByteArray &body, const QStringList &warnings = {});
http::Response jsonResponse(int status, const QJsonObject &body, const QStringList &warnings = {});

/// Cache::sync(). Without a quorum it fails with 503.
Task<> syncCache(Cache &cache);
/// Also fails, with 504, if the store has not reached this resource version.
Task<> syncCacheTo(Cache &cache, quint64 revision);
/// The current version of an object, or 404.
Task<ObjectPtr> findCurrent(Cache &cache, Key key);
Error expiredError(quint64 revision, quint64 oldest);

/// Waits for the turn of a routed request, and parses a large body. Fails with 429.
Task<Seat> admit(CallPtr call);
/// Warnings for the fields that the body repeats.
QStringList duplicateFieldsOf(const Call &call);
/// The body as JSON, YAML or protobuf; empty if there is none.
Result<QJsonObject> decodeBody(const Call &call);
/// The same for a body that must be of the route's kind and agree with its namespace and name,
/// which are filled in if they are missing.
Result<QJsonObject> decodeObject(const Call &call);
struct Patch {
    PatchType type;
    QJsonValue content;
};
Result<Patch> decodePatch(const Call &call);

} // namespace qd::kube::server
