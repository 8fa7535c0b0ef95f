// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/engine/confd_functions.h"
#include "shared/async/task.h"
#include "shared/net/http/client_tls.h"
#include "shared/net/http/message.h"

#include <QJsonObject>
#include <QUrl>

namespace qd::balancer {

inline constexpr qsizetype kMaxEtcdListingBytes = 64 << 20;

/// A client of etcd's v2 API that moves to the next endpoint when one fails. It must outlive its
/// tasks.
class EtcdKeys {
public:
    struct Setup {
        QStringList endpoints; ///< each may be a list with commas; empty: where etcdctl would look
        QString scheme = "http"; ///< for endpoints that have none
        http::ClientTlsFiles tls = {};
        QString credentials = {}; ///< USER:PASSWORD
    };
    struct Listing {
        KeyValues values;
        bool exists = false;
        quint64 index = 0; ///< of the store
    };

    static Result<EtcdKeys> create(const Setup &setup);

    /// Everything at and below `key`, confirmed by a quorum.
    Task<Listing> list(QString key);
    /// Completes when something at or below one of `keys` may have changed after `index`, and at
    /// the latest after a minute, because a member that is cut off reports nothing.
    Task<> nextChange(QStringList keys, quint64 index);
    /// `ttlSeconds` 0: no expiry.
    Task<> set(QString key, QByteArray value, int ttlSeconds);
    /// With everything below it.
    Task<> remove(QString key);

private:
    EtcdKeys() = default;
    Task<http::Response> call(QByteArray method, QString key, QByteArray query, int readMs);
    Task<http::Response> send(QByteArray method, QString key, QByteArray query);

    QList<QUrl> m_endpoints;
    qsizetype m_current = 0;
    QSslConfiguration m_tls;
    QByteArray m_authorization;
};

} // namespace qd::balancer
