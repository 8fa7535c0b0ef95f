// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube {

struct ReadyEndpoint {
    QString address;
    quint16 port = 0;
    QString pod; ///< the name that the endpoint refers to, if any
    QString node = {};
};

/// `port` is the name or number of a Service's port; empty: its first. Fails if none is ready.
Result<QList<ReadyEndpoint>>
readyEndpoints(const State &state, const Key &service, const QString &port);

} // namespace qd::kube
