// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/rpc/methods.h"
#include "shared/protocol/api/method.h"

/// Serves the methods and collections that shared/protocol/api declares.
namespace qd::rpc {

/// A call whose request has been decoded and validated. Copies refer to the same call; it fails
/// with code::internal if the last copy goes without a reply.
template <class Request, class Reply>
class TypedCall {
public:
    TypedCall(CallPtr call, Request request)
        : m_call(std::move(call))
        , m_request(std::move(request))
    {
    }

    /// The request's fields: `call->name`.
    const Request *operator->() const { return &m_request; }
    const Request &request() const { return m_request; }
    const Caller &caller() const { return m_call->caller(); }
    /// For routing, cancellation and streams.
    const CallPtr &raw() const { return m_call; }

    /// Only the first reply counts.
    void reply(const Result<Reply> &result) const
    {
        if (!result)
            m_call->reply(fail(result.error()));
        else if constexpr (std::is_void_v<Reply>)
            m_call->reply(QCborMap());
        else if constexpr (!api::Streamed<Reply>)
            m_call->reply(api::toMap(*result));
    }
    /// The same, so that the call itself can be passed as a completion callback.
    void operator()(const Result<Reply> &result) const { reply(result); }

private:
    CallPtr m_call;
    Request m_request;
};

/// `CallOf<api::kUnitCat>`
template <const auto &kMethod>
using CallOf = TypedCall<
    typename std::remove_cvref_t<decltype(kMethod)>::Request,
    typename std::remove_cvref_t<decltype(kMethod)>::Reply>;

namespace serve_detail {

/// Stands in for std::function, which would be instantiated once for each method.
class MethodHandler {
public:
    virtual ~MethodHandler() = default;
    virtual void run(const CallPtr &call) const = 0;
};

/// Takes ownership of `handler`.
void addMethod(
    Methods &methods, const char *name, api::Access access, bool isChange,
    const api::WireType &request, MethodHandler *handler);
/// Decodes the call's parameters into `request`. If they are invalid, replies with the error.
bool decodeRequest(Call &call, const api::WireType &type, void *request);

template <class Request, class Reply, class Function>
class TypedHandler final : public MethodHandler {
public:
    explicit TypedHandler(Function function)
        : m_function(std::move(function))
    {
    }
    void run(const CallPtr &call) const override
    {
        Request request;
        if (decodeRequest(*call, api::kWireType<Request>, &request))
            m_function(TypedCall<Request, Reply>(call, std::move(request)));
    }

private:
    Function m_function;
};

} // namespace serve_detail

void restrictCollection(Methods &methods, const char *name, api::Access access);

/// Calls `handler` with a TypedCall once the caller's role and the request have been checked.
template <class Request, class Reply, class Function>
void serve(Methods &methods, const api::Method<Request, Reply> &method, Function handler)
{
    serve_detail::addMethod(
        methods, method.name, method.access, method.isChange(), api::kWireType<Request>,
        new serve_detail::TypedHandler<Request, Reply, Function>(std::move(handler)));
}

/// The same for a member function. `object` must outlive the calls.
template <class Request, class Reply, class Object, class Member>
void serve(Methods &methods, const api::Method<Request, Reply> &method, Object *object, Member run)
{
    serve(methods, method, [object, run](const TypedCall<Request, Reply> &call) {
        (object->*run)(call);
    });
}

/// Replies with the result of a member coroutine, which takes the request or nothing. Destroying
/// `owner` cancels it.
template <class Method, class Object, class Member>
void serveTask(Methods &methods, const Method &method, Object *object, Member run, QObject *owner)
{
    serve(methods, method, [object, run, owner](const auto &call) {
        if constexpr (std::is_invocable_v<Member, Object *>)
            (object->*run)().spawn(owner, call);
        else
            (object->*run)(call.request()).spawn(owner, call);
    });
}

/// Serves the same rows to every subscriber. `rows` must outlive them.
template <class Row>
void serve(Methods &methods, const api::Collection<Row> &collection, Collection<Row> &rows)
{
    restrictCollection(methods, collection.name, collection.access);
    methods.addCollection(collection.name, rows);
}

/// Calls `open(parameters, done)` for each subscriber; `done` takes its rows, now or later.
template <class Row, class Parameters, class Open>
void serveEach(Methods &methods, const api::Collection<Row, Parameters> &collection, Open open)
{
    restrictCollection(methods, collection.name, collection.access);
    methods.addAskedCollection(
        collection.name, [open](const QCborMap &params, const CollectionDone &done) {
            const auto parameters = api::fromCbor<Parameters>(params);
            if (parameters)
                open(*parameters, done);
            else
                done(fail(parameters.error()));
        });
}

/// The current rows of a collection.
template <class Row>
api::Listing<Row> listingOf(const Collection<Row> &rows)
{
    api::Listing<Row> listing{rows.revision(), {}};
    const QStringList keys = rows.keys();
    for (const QString &key : keys)
        listing.items.append(rows.value(key).value_or(Row()));
    return listing;
}

} // namespace qd::rpc
