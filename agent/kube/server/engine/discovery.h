// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>
#include <QStringList>

namespace qd::kube::server {

/// The document at /version, /api, /apis, a group or a group version; empty for any other path.
QJsonObject discoveryDocument(const QStringList &path);

} // namespace qd::kube::server
