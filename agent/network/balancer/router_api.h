// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/etcd_keys.h"

namespace qd::balancer {

struct ApiRequest {
    QByteArray method;
    QStringList path; ///< the segments after /v2
    QByteArray body;
};

/// vulcand's API for backends, servers and frontends, which it keeps below `prefix` in the store.
Task<QJsonObject> serveRouterApi(EtcdKeys &etcd, QString prefix, ApiRequest request);

/// `values` with `prefix` cut from each key.
KeyValues withoutPrefix(const KeyValues &values, const QString &prefix);

} // namespace qd::balancer
