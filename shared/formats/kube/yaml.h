// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonObject>

/// Manifests and kubeconfig files as YAML or JSON, with scalars typed as kubectl types them.
namespace qd::kube {

inline constexpr qsizetype kMaxManifestBytes = 8 << 20;
/// In all YAML documents of one text, with aliases expanded.
inline constexpr qsizetype kMaxManifestNodes = 1'000'000;

/// The non-empty documents. An error is code::badInput or code::limit, with the detail "line".
Result<QList<QJsonObject>> parseYamlDocuments(const QByteArray &text);
/// As `kubectl get -o yaml` prints it.
QString toYaml(const QJsonObject &object);

} // namespace qd::kube
