// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QVariantMap>

namespace qd::models {

/// {name, values}. A negative value is unknown.
QVariantMap chartLine(const QString &name, const QList<double> &values);
/// {series, unit}, where `series` holds results of chartLine().
QVariantMap chartData(const QVariantList &series, const QString &unit);
/// Series of bytes, or of bytes a second, in the largest unit that keeps the top of the axis above
/// one: {series, unit}. `perSecond` adds "/s".
QVariantMap inBytes(const QVariantList &series, bool perSecond);

} // namespace qd::models
