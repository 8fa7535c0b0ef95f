// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "shared/formats/kube/labels.h"

#include <QJsonArray>
#include <QJsonObject>
#include <functional>

/// The Kubernetes API of a client without a network, such as the demo's or a capture's.
namespace qd::kubeclient {

/// The objects that a request addresses and selects.
struct Selection {
    explicit Selection(const Request &request);

    bool matches(const QJsonObject &object) const;
    /// The body of a get or a list, given the objects that match. A get without one is a 404.
    Result<QByteArray> responseOf(const QJsonArray &items, const QString &resourceVersion) const;

    QString ns;
    QString plural;
    QString name;
    QString subresource;
    QHash<QString, QString> query;
    kube::Selector labels;
    bool isRead = false; ///< a get, list or watch
};

std::shared_ptr<Transport>
offlineTransport(std::function<std::unique_ptr<Stream>(const Request &)> open);

} // namespace qd::kubeclient
