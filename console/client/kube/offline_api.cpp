// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/offline_api.h"

#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

namespace qd::kubeclient {

Selection::Selection(const Request &request)
    : query(request.query.begin(), request.query.end())
    , labels(kube::Selector::parse(query.value("labelSelector")).value_or(kube::Selector()))
{
    QStringList path = request.path.split(u'/').mid(request.path.startsWith("/apis/") ? 4 : 3);
    if (path.size() > 2 && path.first() == QLatin1String("namespaces")) {
        ns = path[1];
        path.remove(0, 2);
    }
    plural = path.value(0);
    name = path.value(1);
    subresource = path.value(2);
    isRead = request.method == "GET" && (path.size() == 1 || path.size() == 2);
}

bool Selection::matches(const QJsonObject &object) const
{
    for (const QString &term : query.value("fieldSelector").split(u',', Qt::SkipEmptyParts)) {
        if (kube::stringAt(object, term.section(u'=', 0, 0).toStdString()) !=
            term.section(u'=', -1))
            return false;
    }
    return (ns.isEmpty() || kube::stringAt(object, "metadata.namespace") == ns) &&
           (name.isEmpty() || kube::stringAt(object, "metadata.name") == name) &&
           labels.matches(kube::stringMapAt(object, "metadata.labels"));
}

Result<QByteArray>
Selection::responseOf(const QJsonArray &items, const QString &resourceVersion) const
{
    if (name.isEmpty())
        return kube::toCompactJson(
            {{"items", items}, {"metadata", QJsonObject{{"resourceVersion", resourceVersion}}}});
    if (items.isEmpty())
        return fail(kube::statusError(404, "NotFound", name + " not found"));
    return kube::toCompactJson(items.first().toObject());
}

std::shared_ptr<Transport>
offlineTransport(std::function<std::unique_ptr<Stream>(const Request &)> open)
{
    struct Offline final : Transport {
        std::function<std::unique_ptr<Stream>(const Request &)> handler;
        std::unique_ptr<Stream> open(const Request &request) override { return handler(request); }
    };
    const auto transport = std::make_shared<Offline>();
    transport->handler = std::move(open);
    return transport;
}

} // namespace qd::kubeclient
