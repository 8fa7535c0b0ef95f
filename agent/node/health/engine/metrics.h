// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/health/problems.h"

namespace qd::health {

/// Prometheus' text format. It has counts only, because /metrics needs no certificate.
QByteArray metricsText(const Problems &problems);

} // namespace qd::health
