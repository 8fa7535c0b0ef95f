// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/kube/schema/openapi.h"

namespace qd::kube::server {

/// The document at /version, /api, /apis, a group or a group version; empty for any other path.
QJsonObject discoveryDocument(const State &state, const QStringList &path);
/// The APIGroupDiscoveryList at "api" or "apis", in `version` of apidiscovery.k8s.io. Empty if an
/// APIService forwards a group, whose resources only its own server knows.
QJsonObject aggregatedDiscovery(const State &state, const QString &root, const QString &version);

struct OpenApiSource {
    QList<schema::Published> resources;
    QByteArray tag; ///< changes whenever the document does
};
/// For a root such as "apis/apps/v1"; for all groups if it is empty.
OpenApiSource openApiSource(const State &state, const QString &root);
/// The document at /openapi/v3.
QJsonObject openApiRoots(const State &state);

} // namespace qd::kube::server
