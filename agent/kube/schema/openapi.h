// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonObject>
#include <optional>

/// The OpenAPI documents. Pure, and safe to call on any thread.
namespace qd::kube::schema {

/// A resource or subresource. One whose kind has no schema is left out of the documents.
struct Published {
    QString apiVersion;
    QString plural;
    QString subresource;
    QString kindVersion; ///< the apiVersion of `kind`
    QString kind;
    QString listKind;
    bool namespaced = false;
    QStringList verbs;
    std::optional<QJsonObject> custom = {}; ///< the structural schema of a custom kind

    /// "api/v1" or "apis/apps/v1".
    QString root() const { return (apiVersion.contains(u'/') ? "apis/" : "api/") + apiVersion; }
};

enum class OpenApiFormat { V2Json, V2Protobuf, V3Json };

bool hasSchema(const Published &resource);
/// Changes with the built-in schemas.
QByteArray builtInSchemaTag();
QByteArray encodeOpenApi(const QList<Published> &resources, OpenApiFormat format);

} // namespace qd::kube::schema
