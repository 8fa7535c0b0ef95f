// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/schema/table.h"

#include <QJsonArray>
#include <map>

/// The patch formats behind applyPatch(). Internal to this module.
namespace qd::kube::schema {

/// RFC 6902.
Result<QJsonObject> applyJsonPatch(const QJsonObject &current, const QJsonArray &operations);

/// The compact JSON text of any value.
QString jsonText(const QJsonValue &value);

/// An object under construction. Inserting into the middle of a QJsonObject takes linear time.
using Entries = std::map<QString, QJsonValue>;
Entries toEntries(const QJsonObject &object);
/// Leaves out undefined values.
QJsonObject fromEntries(const Entries &entries);

} // namespace qd::kube::schema
