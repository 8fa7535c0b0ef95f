// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::server {

/// The document at /version, /api, /apis, a group or a group version; empty for any other path.
QJsonObject discoveryDocument(const State &state, const QStringList &path);
/// The document at /openapi/v3 followed by `path`; empty if there is none.
QByteArray openApiBody(const State &state, const QString &path);

} // namespace qd::kube::server
