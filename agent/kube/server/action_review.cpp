// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/action_review.h"

#include "agent/kube/registry/webhooks.h"
#include "shared/base/log.h"

namespace qd::kube::server {
namespace {

/// Reads the query as streams/engine/requests.cpp does, so that what is reviewed is what runs.
QStringList queryValues(const Call &call, const QByteArray &name)
{
    QStringList values;
    for (const QByteArray &pair : call.rawQuery.split('&')) {
        if (pair.split('=').first() == name)
            values.append(QString::fromUtf8(
                http::percentDecoded(pair.mid(name.size() + 1), true).value_or(QByteArray())));
    }
    return values;
}

QJsonObject connectOptionsOf(const Call &call)
{
    const QString &subresource = call.route.resource->subresource;
    const QString action = subresource == u"portforward"
                               ? QString("PortForward")
                               : subresource[0].toUpper() + subresource.mid(1);
    QJsonObject options{
        {"apiVersion", "v1"},
        {"kind", resourceOf(call.route.resource->kind).kindName + action + "Options"}};
    if (subresource == u"proxy") {
        const QStringList path = splitPath(call.path).value_or(QStringList());
        options.insert(
            u"path", u'/' + path.mid(path.size() - call.route.proxiedSegments).join(u'/'));
        return options;
    }
    for (const char *flag : {"stdin", "stdout", "stderr", "tty"}) {
        if (const QString value = queryValues(call, flag).value(0, "0").toLower();
            value != u"0" && value != u"false")
            setAt(options, flag, true);
    }
    if (const QString container = queryValues(call, "container").value(0); !container.isEmpty())
        options.insert(u"container", container);
    if (subresource == u"exec")
        options.insert(u"command", QJsonArray::fromStringList(queryValues(call, "command")));
    QJsonArray ports;
    for (const QString &port :
         queryValues(call, "ports").join(u',').split(u',', Qt::SkipEmptyParts))
        ports.append(port.toInt());
    if (!ports.isEmpty())
        options.insert(u"ports", ports);
    return options;
}

} // namespace

Task<> reviewConnection(const Context &context, CallPtr call)
{
    const ApiResource &resource = *call->route.resource;
    if (resource.endpoint != Endpoint::Connect && resource.endpoint != Endpoint::Proxy)
        co_return {};
    const registry::Review review{
        .key = call->route.key(),
        .operation = "CONNECT",
        .options = {.user = requesterOf(call->user)},
        .object = connectOptionsOf(*call),
        .subresource = resource.subresource};
    QD_CO_TRY_ASSIGN(warnings, co_await registry::reviewAction(&context.state(), review));
    // The response's headers come from the pod or its node.
    for (const QString &warning : *warnings)
        qCInfo(lcNode) << "Admission warning for" << call->path << warning;
    co_return {};
}

Task<QStringList> reviewEviction(const Context &context, CallPtr call)
{
    QD_CO_TRY_ASSIGN(eviction, decodeObject(*call));
    registry::Review review{
        .key = call->route.key(),
        .operation = "CREATE",
        .options = {.dryRun = call->isDryRun, .user = requesterOf(call->user)},
        .object = *eviction,
        .subresource = "eviction"};
    review.object.insert(u"apiVersion", "policy/v1");
    review.object.insert(u"kind", "Eviction");
    co_return co_await registry::reviewAction(&context.state(), review);
}

} // namespace qd::kube::server
