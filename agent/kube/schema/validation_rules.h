// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/session.h"
#include "shared/formats/kube/status.h"

/// Evaluates the CEL rules in a structural schema's x-kubernetes-validations.
namespace qd::kube::schema {

/// Adds to `errors`, which holds those of validateValue(), and returns warnings. A violation in a
/// value that equals its `previous` one is only a warning, unless the rule uses oldSelf.
QStringList applyValidationRules(
    const QJsonObject &schema, const QJsonObject &object, const QJsonObject &previous,
    QList<FieldError> &errors);

/// Rules at the root can read the kind and the name, as those of an embedded resource can.
QJsonObject asResourceSchema(QJsonObject schema);
cel::Declarations ruleDeclarations(const QJsonObject &schema, bool isOldSelfOptional);
/// A rule's fieldPath, such as ".a['b.c']", as errors show it; empty if it names no field.
QString normalizedFieldPath(QJsonObject schema, const QString &path);

} // namespace qd::kube::schema
