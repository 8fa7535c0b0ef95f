// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/status.h"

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

bool isValidPattern(const QString &pattern);
/// A field that equals its `previous` value is accepted, so a stricter schema blocks no update.
QList<FieldError> validateValue(
    const QJsonObject &schema, const QJsonValue &value,
    const QJsonValue &previous = QJsonValue::Undefined);

} // namespace qd::kube::schema
