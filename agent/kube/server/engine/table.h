// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

/// The columns of `kubectl get`.
namespace qd::kube::server {

QJsonArray tableColumns(Kind kind);
/// One cell for each column.
QJsonArray tableCells(const Object &object, qint64 nowMs);

} // namespace qd::kube::server
