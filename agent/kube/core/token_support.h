// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

namespace qd::kube {

/// On the Node of an API server that accepts tokens signed with ES256.
inline const QString kTokenAlgorithmAnnotation = QStringLiteral("quarterdeck/token-algorithm");

/// Whether the Node serves the API with version 0.2 or earlier.
inline bool acceptsOnlyHs256(const QJsonObject &node)
{
    return !annotationOf(node, QStringLiteral("quarterdeck/api-port")).isEmpty() &&
           annotationOf(node, kTokenAlgorithmAnnotation).isEmpty();
}

} // namespace qd::kube
