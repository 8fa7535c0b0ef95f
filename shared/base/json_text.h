// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

namespace qd {

/// Serializes any value, including a scalar, without white space.
QByteArray compactJson(const QJsonValue &value);

/// Parses an object or an array. Fails with code::badInput and `message`, in which "{offset}" and
/// "{reason}" are replaced by the parser's findings.
Result<QJsonDocument>
parseJsonDocument(const QByteArray &text, QString message = "invalid JSON: {reason}");

} // namespace qd
