// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/status.h"

#include <QHash>

/// The structural OpenAPI schemas of custom kinds. They are used as JSON, without a compiled copy.
namespace qd::kube::schema {

/// Bounds each pass over an object. A step is a value, or a property or keyword that applies to it.
inline constexpr qsizetype kMaxSchemaSteps = 200'000;
/// Defaults beyond this size are not added. The object is then too large to be stored.
inline constexpr qsizetype kMaxDefaultBytes = 2 << 20;

/// From `properties` or else `additionalProperties`; empty if the field is unknown.
QJsonObject propertySchema(const QJsonObject &schema, const QString &name);
/// What identifies an item of a list of the type "set" or "map".
QJsonValue itemIdentity(const QJsonObject &listSchema, const QJsonValue &item);
QJsonObject withCustomDefaults(const QJsonObject &schema, const QJsonObject &object);

/// Finds the previous version of an item. Only the items of a list of the type "map" have one.
class PreviousItems {
public:
    PreviousItems(QJsonObject listSchema, const QJsonValue &previousList);
    /// Undefined if there is none.
    QJsonValue of(const QJsonValue &item) const;

private:
    QJsonObject m_schema;
    QHash<QString, QJsonValue> m_items;
};

/// An earlier release checked only the essential ones, date-time and byte.
enum class Formats { Essential, All };

bool isValidPattern(const QString &pattern);
/// A field that equals its `previous` value is accepted, so a stricter schema blocks no update.
QList<FieldError> validateValue(
    const QJsonObject &schema, const QJsonValue &value,
    const QJsonValue &previous = QJsonValue::Undefined, Formats formats = Formats::Essential);

} // namespace qd::kube::schema
