// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/control_methods.h"

namespace qd::fleet::v1 {

namespace {

using http::Method;
using rpc::CallPtr;

Method methodOf(const QString &word)
{
    if (word == QLatin1String("PUT"))
        return Method::Put;
    if (word == QLatin1String("DELETE"))
        return Method::Delete;
    return word == QLatin1String("PATCH") ? Method::Patch : Method::Other;
}

void pass(Api &api, Method method, const CallPtr &call)
{
    const QByteArray target = call->params().value(QLatin1String("path")).toString().toUtf8();
    const QByteArray body = call->params().value(QLatin1String("body")).toByteArray();
    const qsizetype mark = target.indexOf('?');
    http::Request request;
    request.method = method;
    request.path = QByteArrayView(target).first(mark < 0 ? target.size() : mark);
    request.query = mark < 0 ? QByteArrayView() : QByteArrayView(target).sliced(mark + 1);
    request.body = body;
    request.fields.push_back({"Content-Type", "application/json"});
    api.handle(request, [call](const http::Response &response) {
        call->reply(QCborMap{
            {QStringLiteral("status"), response.status}, {QStringLiteral("body"), response.body}});
    });
}

} // namespace

void addControlMethods(rpc::Methods &methods, Api &api)
{
    methods.add(QStringLiteral("fleet.read"), security::Role::Viewer, [&api](const CallPtr &call) {
        pass(api, Method::Get, call);
    });
    methods.add(
        QStringLiteral("fleet.write"), security::Role::Operator, [&api](const CallPtr &call) {
            const Method method =
                methodOf(call->params().value(QLatin1String("method")).toString());
            if (method == Method::Other)
                return call->reply(
                    fail(code::badInput, QStringLiteral("\"method\" is PUT, DELETE or PATCH.")));
            pass(api, method, call);
        });
}

} // namespace qd::fleet::v1
