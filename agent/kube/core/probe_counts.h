// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <map>

namespace qd::kube {

/// How often the probes of a pod have ended since the agent started. The key is the container, the
/// probe ("Liveness", "Readiness" or "Startup") and the result ("successful", "failed" or
/// "unknown").
using ProbeCounts = std::map<std::tuple<QString, QString, QString>, quint64>;

} // namespace qd::kube
