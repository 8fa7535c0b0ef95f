// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonValue>

/// Kubernetes quantities, such as "250m", "1.5", "64Mi" and "1e3".
namespace qd::kube {

inline constexpr qsizetype kMaxQuantityLength = 64;

/// In thousandths, rounded away from zero and saturated. Errors are code::badInput.
Result<qint64> parseMilli(const QString &quantity);
/// The form that the API stores: "0.5" becomes "500m", and "1024Mi" becomes "1Gi".
Result<QString> canonicalQuantity(const QString &quantity);

/// For validated objects: a missing or invalid quantity is 0.
qint64 milliOf(const QJsonValue &quantity);
qint64 unitsOf(const QJsonValue &quantity);

QString formatMilli(qint64 milli);
QString formatBytes(qint64 bytes);

} // namespace qd::kube
