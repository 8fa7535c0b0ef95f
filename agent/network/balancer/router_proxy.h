// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/engine/routing_table.h"
#include "agent/network/balancer/flags.h"
#include "shared/net/http/answer.h"

#include <QElapsedTimer>

namespace qd::balancer {

/// Forwards each request to a server of its frontend's backend, in turn. It must outlive the HTTP
/// server that calls it.
class RouterProxy {
public:
    RouterProxy(const CommandLog &log, int dialMs, int readMs);

    void setTable(RoutingTable table);
    void handle(const http::Request &request, const http::Answer &answer);

private:
    class Transfer;
    QList<QUrl> serversInTurn(const QString &backendId, const RouterBackend &backend);

    const CommandLog &m_log;
    RouterBackend m_defaults;
    std::optional<RoutingTable> m_table; ///< unset until the store has been read
    QHash<QString, quint64> m_turns;
    /// Servers that have just failed are tried last until this time of m_clock.
    QHash<QUrl, qint64> m_suspects;
    QElapsedTimer m_clock;
};

http::Response jsonResponse(int status, const QJsonObject &object);

} // namespace qd::balancer
