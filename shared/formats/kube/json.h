// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonArray>
#include <QJsonObject>
#include <optional>
#include <string_view>

/// Access to Kubernetes objects as JSON. A path is field names joined by dots, so it cannot
/// address a label or annotation whose key contains a dot.
namespace qd::kube {

using StringMap = QMap<QString, QString>;

/// Undefined if any step is missing.
QJsonValue valueAt(const QJsonObject &object, std::string_view path);
QString stringAt(const QJsonObject &object, std::string_view path);
qint64 integerAt(const QJsonObject &object, std::string_view path, qint64 fallback = 0);
bool boolAt(const QJsonObject &object, std::string_view path, bool fallback = false);
QJsonObject objectAt(const QJsonObject &object, std::string_view path);
QJsonArray arrayAt(const QJsonObject &object, std::string_view path);
/// The elements of an array of objects, of an array of strings, and a map of strings.
QList<QJsonObject> objectsAt(const QJsonObject &object, std::string_view path);
QStringList stringsAt(const QJsonObject &object, std::string_view path);
StringMap stringMapAt(const QJsonObject &object, std::string_view path);
QString annotationOf(const QJsonObject &object, const QString &key);
/// A field in seconds, as milliseconds. Saturates at 68 years.
qint64 durationAt(const QJsonObject &object, std::string_view path, qint64 fallbackSeconds = 0);
/// A number, or a percentage of `total`.
qint64 scaledValue(const QJsonValue &value, qint64 total, bool roundUp);

/// Creates the missing parents. An undefined value removes the field.
void setAt(QJsonObject &object, std::string_view path, const QJsonValue &value);
void setIfAbsent(QJsonObject &object, std::string_view path, const QJsonValue &value);
void removeAt(QJsonObject &object, std::string_view path);
/// Sets one entry of the map at `path`, such as a label. An undefined value removes the entry.
void setEntry(
    QJsonObject &object, std::string_view path, const QString &key, const QJsonValue &value);

QJsonObject toJsonObject(const StringMap &map);
QByteArray toCompactJson(const QJsonObject &object);
/// Checks the nesting limits first and skips a BOM. Errors are code::limit and code::badInput.
Result<QJsonObject> parseJsonObject(const QByteArray &text);

/// RFC 3339 in UTC with whole seconds, from and to milliseconds since 1970.
QString formatTime(qint64 ms);
std::optional<qint64> parseTime(const QString &text);
/// As kubectl's AGE column: "45s", "3m20s", "5h", "2d4h".
QString formatAge(qint64 ms);

QJsonObject makeCondition(
    const QString &type, const QString &status, const QString &reason, const QString &message);
/// The entry of status.conditions with this type; empty if there is none.
QJsonObject findCondition(const QJsonObject &object, const QString &type);
bool isConditionTrue(const QJsonObject &object, const QString &type);
/// Adds or replaces an entry of status.conditions. lastTransitionTime becomes `nowMs` if the
/// condition's status changes, and is kept otherwise.
void setCondition(QJsonObject &object, QJsonObject condition, qint64 nowMs);

} // namespace qd::kube
