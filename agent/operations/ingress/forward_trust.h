// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QUrl>

namespace qd::ingress {

/// As parseTrust() reads them.
struct TrustOptions {
    QString ca;
    QString name;
};

/// Connects to the target, and fails if the ingress would reject its certificate. If nothing is
/// `given`, that must be valid for `host`, or be self-signed, in which case it is pinned.
Task<TrustOptions> settleTrust(QUrl target, QString host, TrustOptions given);

} // namespace qd::ingress
