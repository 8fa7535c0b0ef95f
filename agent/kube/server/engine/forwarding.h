// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/authorization.h"
#include "shared/base/random.h"

/// Where the proxy subresources and APIServices send a request, and with which headers.
namespace qd::kube::server {

using Headers = std::vector<std::pair<QByteArray, QByteArray>>;

struct ProxyTarget {
    QString address;
    quint16 port = 0;
    bool usesTls = false;
};
/// The route's name is [SCHEME:]NAME[:PORT]. The target is always a pod of its namespace.
Result<ProxyTarget> proxyTargetOf(const State &state, const Route &route, Random &random);
/// The beginning of a request's path, up to and including "/proxy".
QByteArray proxyPrefixOf(const QByteArray &path, const Route &route);

/// Null unless the path lies in a group version that another server has.
ObjectPtr apiServiceFor(const State &state, const QStringList &path);
Result<rbac::Action> aggregatedActionOf(http::Method method, const QStringList &path, bool watch);

/// Header lines without the client's credentials, claims of identity and connection options.
Result<QByteArray> forwardedFields(const Headers &headers);
/// The header lines that name a user to an extension server.
Result<QByteArray> identityFields(const User &user);

} // namespace qd::kube::server
