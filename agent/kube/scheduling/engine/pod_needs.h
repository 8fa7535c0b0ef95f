// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/scheduler/requirements.h"

/// The parts of a pod's spec that scheduling depends on.
namespace qd::kube::scheduling {

/// Amounts are capped at this, so that their sums cannot overflow.
inline constexpr qint64 kMaxAmount = qint64(1) << 46;

struct HostPort {
    QString address; ///< empty: all addresses
    QString protocol;
    qint64 port = 0;

    bool conflictsWith(const HostPort &other) const;
    bool operator==(const HostPort &) const = default;
};

/// What a pod occupies on its node.
struct Footprint {
    fleet::Resources requests;
    QMap<QString, qint64> otherRequests; ///< ephemeral storage and extended resources
    QList<HostPort> hostPorts;

    static Footprint of(const QJsonObject &pod);
};

} // namespace qd::kube::scheduling
