// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/engine/confd_functions.h"
#include "agent/network/balancer/engine/route.h"

#include <QJsonObject>
#include <QUrl>

/// The router's configuration, from vulcand's keys.
namespace qd::balancer {

inline constexpr qsizetype kMaxRouterValueBytes = 64 << 10;

struct RouterBackend {
    int dialMs = 0; ///< 0: the router's default
    int readMs = 0;
    QList<QUrl> servers = {};
};

struct RouterFrontend {
    QString id;
    QString backendId;
    Route route;
    bool trustsForwardHeaders = false;
    bool passesHost = true;
    qint64 maxBodyBytes = 0; ///< 0: the router's limit
    /// It asks for something that the router cannot do, so its requests are refused.
    bool isRefused = false;
};

struct RoutingTable {
    QMap<QString, RouterBackend> backends;
    QList<RouterFrontend> frontends; ///< the most specific first
    QStringList problems;            ///< each names a key

    const RouterFrontend *find(const RoutedRequest &request) const;
};

/// `keys` are relative to the router's prefix, as in "/backends/b1/backend".
RoutingTable buildRoutingTable(const KeyValues &keys);

Result<QJsonObject> decodeRouterObject(const QByteArray &text);
Result<RouterBackend> decodeBackend(const QJsonObject &object);
Result<QUrl> decodeServer(const QJsonObject &object);
Result<RouterFrontend> decodeFrontend(const QJsonObject &object);

/// As Go's JSON decoder, which ignores the case of names.
QJsonValue fieldOf(const QJsonObject &object, QStringView name);
/// A Go duration such as "1m30s" or "250ms", of at most a day.
Result<int> parseDurationMs(const QString &text);

} // namespace qd::balancer
