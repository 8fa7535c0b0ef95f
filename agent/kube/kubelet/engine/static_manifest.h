// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

namespace qd::kube::kubelet {

struct StaticManifest {
    QJsonObject pod;
    QStringList warnings; ///< about fields that are not obeyed
};

/// The validated pod of a manifest file, bound to the node. Its UID changes with its content, but
/// not with the file's comments or layout.
Result<StaticManifest>
parseStaticManifest(const QString &fileName, const QByteArray &bytes, const QString &nodeName);

/// The name of the file that a static pod comes from.
QString manifestFileOf(const QJsonObject &pod);

} // namespace qd::kube::kubelet
