// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/control_methods.h"

#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/fleet.h"

namespace qd::fleet::v1 {

namespace {

using http::Method;

Method methodOf(const QString &word)
{
    if (word == QLatin1String("PUT"))
        return Method::Put;
    if (word == QLatin1String("DELETE"))
        return Method::Delete;
    return word == QLatin1String("PATCH") ? Method::Patch : Method::Other;
}

template <class Call>
void pass(Api &api, Method method, const QByteArray &body, const Call &call)
{
    const QByteArray target = call->path.toUtf8();
    const qsizetype mark = target.indexOf('?');
    http::Request request;
    request.method = method;
    request.path = QByteArrayView(target).first(mark < 0 ? target.size() : mark);
    request.query = mark < 0 ? QByteArrayView() : QByteArrayView(target).sliced(mark + 1);
    request.body = body;
    request.fields.push_back({"Content-Type", "application/json"});
    api.handle(request, [call](const http::Response &response) {
        call.reply(qd::api::HttpReply{response.status, response.body});
    });
}

} // namespace

void addControlMethods(rpc::Methods &methods, Api &api)
{
    rpc::serve(methods, qd::api::kFleetRead, [&api](const auto &call) {
        pass(api, Method::Get, {}, call);
    });
    rpc::serve(methods, qd::api::kFleetWrite, [&api](const auto &call) {
        const Method method = methodOf(call->method);
        if (method == Method::Other)
            return call.reply(
                fail(code::badInput, QStringLiteral("\"method\" must be PUT, DELETE or PATCH.")));
        pass(api, method, call->body, call);
    });
}

} // namespace qd::fleet::v1
