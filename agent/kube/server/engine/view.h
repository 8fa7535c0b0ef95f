// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/listing.h"

namespace qd::kube::server {

/// Encodes objects in the representation that a client has asked for.
class View {
public:
    /// `includeObject` is the query parameter of a Table. Fails with 406 or 400.
    static Result<View>
    negotiate(const ApiResource &resource, const QByteArray &accept, const QString &includeObject);
    explicit View(ApiResource resource)
        : m_resource(std::move(resource))
    {
    }

    const ApiResource &resource() const { return m_resource; }
    /// In a watch, only the first Table has columns.
    QByteArray object(const Object &object, qint64 nowMs, bool withColumns = true) const;
    QByteArray list(const Page &page, quint64 revision, qint64 nowMs) const;
    QByteArray bookmark(quint64 revision, bool endsInitialEvents) const;

private:
    enum class Form { Object, Metadata, Table };

    QByteArray item(const Object &object, Form form) const;
    QByteArray row(const Object &object, qint64 nowMs) const;
    /// An object without its closing brace.
    QByteArray head(const QJsonObject &metadata, bool isList, bool withColumns) const;

    ApiResource m_resource;
    Form m_form = Form::Object;
    std::optional<Form> m_rowObject = Form::Metadata;
    QByteArray m_metaVersion = "meta.k8s.io/v1";
};

/// The Scale subresource of a workload.
QJsonObject scaleOf(const ApiResource &resource, const Object &workload);
/// The field that a Scale's spec.replicas stands for.
std::string replicasPathOf(const ApiResource &resource);

inline constexpr qsizetype kMaxWarningLength = 512;
inline constexpr qsizetype kMaxWarnings = 32;
/// The Warning header lines.
QByteArray warningFields(const QStringList &warnings);

} // namespace qd::kube::server
