// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/doctor/report.h"
#include "shared/protocol/api/methods/health.h"

/// Turns measurements into findings and their fixes. Pure.
namespace qd::doctor {

QList<Finding> findingsOf(const Group &group);
QList<Finding> findingsOf(const Result<api::HealthReport> &health);

} // namespace qd::doctor
