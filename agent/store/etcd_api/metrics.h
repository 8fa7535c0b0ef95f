// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/cluster_info.h"
#include "agent/store/etcd_api/process_figures.h"
#include "agent/store/etcd_api/request_figures.h"

#include <QByteArray>

namespace qd::etcd {

/// What /health has answered.
struct HealthFigures {
    quint64 successes = 0;
    quint64 failures = 0;
};

/// What the API has done itself.
struct ApiFigures {
    const HealthFigures &health;
    const RequestFigures &requests;
    quint64 unreadEnded = 0; ///< as http::Server counts them
};

/// Prometheus' text format 0.0.4. Names, labels and types are etcd 3.4's where it has the same
/// figure; what is of its Go runtime or of its v3 store has no counterpart here. What etcd does not
/// count begins with "quarterdeck_".
QByteArray metricsText(
    const ClusterInfo &cluster, const store::Statistics &statistics, const ApiFigures &api,
    const ProcessFigures &process);

} // namespace qd::etcd
