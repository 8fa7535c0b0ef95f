// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

struct IngressForward {
    QString host;
    QString target;        ///< such as http://192.168.1.5:5000
    QStringList via;       ///< the nodes that reach the target; empty: those on its subnet
    bool httpOnly = false; ///< visitors get no HTTPS
    QMap<QString, QString> options = {}; ///< an omitted one stays; an empty value removes one
    QD_FIELDS(host, target, via, httpOnly, options)
};

struct IngressHost {
    QString host;
    QD_FIELDS(host)
};

inline constexpr Method<IngressForward, void> kIngressForward{
    "ingress.forward", Access::Admin, "Route a domain to a machine outside the cluster."};
inline constexpr Method<IngressHost, void> kIngressUnforward{
    "ingress.unforward", Access::Admin, "Remove a route that ingress.forward has made."};

} // namespace qd::api
