// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/custom_resources.h"

/// The columns of `kubectl get`.
namespace qd::kube::server {

QJsonArray tableColumns(Kind kind);
/// One cell for each column.
QJsonArray tableCells(const Object &object, qint64 nowMs);

QJsonArray customColumns(const kinds::CustomVersion &version);
QJsonArray customCells(const kinds::CustomVersion &version, const Object &object, qint64 nowMs);

} // namespace qd::kube::server
