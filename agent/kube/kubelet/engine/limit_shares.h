// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

namespace qd::kube::kubelet {

struct LimitShare {
    QString container;
    qint64 offset = 0;
    qint64 amount = 0;
};

/// A pod's effective limit for a resource, and each container's range in it. Ranges overlap only
/// if their containers never run together: later containers reuse that of an init container.
struct LimitShares {
    qint64 total = 0;
    QList<LimitShare> shares; ///< of the containers with a limit
};

LimitShares limitSharesOf(const QJsonObject &pod, const QString &resource);

} // namespace qd::kube::kubelet
