// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/arbiter.h"

namespace qd::volumes {

/// Serves volume.replicate, volume.acceptLoss and node.risks.
control::Feature serveReplicaMethods(
    const operations::Context &context, const Arbiter &arbiter,
    std::function<qint64(const QString &volume)> usedBytes);

} // namespace qd::volumes
