// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/owners.h"

/// Small operations on objects that several controllers share.
namespace qd::kube::controllers {

inline const QString kJobFinalizer = QStringLiteral("batch.kubernetes.io/job-tracking");
inline const QString kForegroundFinalizer = QStringLiteral("foregroundDeletion");
inline const QString kOrphanFinalizer = QStringLiteral("orphan");

qint64 generationOf(const Object &object);
/// 0 if the field is missing.
qint64 timeAt(const QJsonObject &object, std::string_view path);

/// Removes the field if the value is 0 or empty, as the API omits such values.
void setOrOmit(QJsonObject &object, std::string_view path, const QJsonValue &value);
void removeCondition(QJsonObject &object, const QString &type);

bool hasFinalizer(const Object &object, const QString &finalizer);
QJsonObject withoutFinalizer(
    QJsonObject object, const QString &finalizer, std::string_view path = "metadata.finalizers");

/// A controller reference to `owner`.
QJsonObject referenceTo(const Object &owner);
QJsonObject withoutOwners(QJsonObject object, const QStringList &uids);

/// An object with only its type, namespace and owner.
QJsonObject newDependent(Kind kind, const Object &owner);
QJsonObject podFromTemplate(const Object &owner);
QJsonObject podFromTemplate(const Object &owner, const QJsonObject &podTemplate);
/// An ObjectReference.
QJsonObject objectReferenceTo(const Object &object);
/// Ten characters that are valid in a name and in a label.
QString templateHash(const QJsonObject &podTemplate, qint64 collisions);

} // namespace qd::kube::controllers
