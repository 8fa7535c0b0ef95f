// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/protocol/api/method.h"

/// The client side of the methods and collections that shared/protocol/api declares.
namespace qd::session {

/// Calls a method. The future always finishes: with the reply, with the agent's error, or with
/// code::badInput if the reply does not match the declaration.
template <class Request, class Reply>
QFuture<Result<Reply>> call(
    Client &client, const api::Method<Request, Reply> &method, const Request &request = {},
    const CallOptions &options = {})
{
    static_assert(!api::Streamed<Reply>, "Use openStream()");
    return client.call(method.name, api::toMap(request), options)
        .then([](const Result<QCborMap> &reply) -> Result<Reply> {
            return reply ? api::fromCbor<Reply>(*reply) : fail(reply.error());
        });
}

template <class Request, api::Streamed Reply>
std::unique_ptr<ByteStream> openStream(
    Client &client, const api::Method<Request, Reply> &method, const Request &request,
    const CallOptions &options = {})
{
    return client.open(method.name, api::toMap(request), options);
}

template <class Row, class Parameters>
std::unique_ptr<Subscription> subscribe(
    Client &client, const api::Collection<Row, Parameters> &collection,
    const Parameters &parameters = {})
{
    return client.subscribe(collection.name, api::toMap(parameters));
}

/// Converts the value of a successful result with a function or a pointer to a member.
template <class T, class Convert>
auto mapResult(QFuture<Result<T>> future, Convert convert)
{
    using Converted = std::remove_cvref_t<std::invoke_result_t<Convert, const T &>>;
    return future.then([convert](const Result<T> &result) -> Result<Converted> {
        QD_TRY(result);
        if constexpr (std::is_void_v<Converted>)
            return {};
        else
            return std::invoke(convert, *result);
    });
}

} // namespace qd::session
