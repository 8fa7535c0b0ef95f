// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/kube/patch_type.h"
#include "shared/kube/resources.h"

#include <QJsonObject>

/// Everything that follows from the table of API fields. Pure. Errors are those of
/// shared/kube/status.h.
namespace qd::kube::schema {

struct Conformed {
    QJsonObject object;
    QStringList unknownFields; ///< paths such as "spec.containers[0].imagee"
};

/// Checks types, removes unknown fields, nulls and the empty values that the API omits, and makes
/// quantities canonical. A wrong type is BadRequest.
Result<Conformed> conform(Kind kind, const QJsonObject &object);

/// Fills in the API's defaults for a conformed object, including empty structs such as `resources`.
/// Idempotent. Does not set what a server generates: UIDs, times, addresses, a Job's selector.
void applyDefaults(Kind kind, QJsonObject &object);

/// A request body of the type application/vnd.kubernetes.protobuf, as JSON with apiVersion and
/// kind. Covers the stored kinds, DeleteOptions, Scale, Eviction, Binding and the reviews.
Result<QJsonObject> decodeProtobuf(QByteArrayView body);

/// For every type but PatchType::Apply.
Result<QJsonObject>
applyPatch(Kind kind, PatchType type, const QJsonObject &current, const QJsonValue &patch);

struct FieldManager {
    QString name;
    QString time; ///< RFC 3339
    bool status = false;
};

/// Server-side apply of a conformed configuration. `current` is empty for a new object. The result
/// has its metadata.managedFields updated, and equals `current` if nothing changes.
Result<QJsonObject> serverSideApply(
    Kind kind, const QJsonObject &current, const QJsonObject &configuration,
    const FieldManager &manager, bool force);

/// Updates metadata.managedFields of `after` for a write other than an apply. `before` is empty for
/// a new object. Does nothing if no field changed.
void recordUpdate(
    Kind kind, const QJsonObject &before, QJsonObject &after, const FieldManager &manager);

/// The body of /openapi/v3.
QByteArray openApiIndex();
/// The body of /openapi/v3/PATH, for "api/v1", "apis/apps/v1", ...; empty if there is none.
QByteArray openApiDocument(const QString &path);

} // namespace qd::kube::schema
