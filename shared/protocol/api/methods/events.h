// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/audit_record.h"
#include "shared/protocol/model/cluster_event.h"

namespace qd::api {

inline constexpr Collection<ClusterEvent> kEvents{
    "events", "id", "The cluster's events of the last seven days."};
inline constexpr Collection<AuditRecord> kAudit{
    "audit", "id", "The changes requested in the last seven days.", Access::Operator};

} // namespace qd::api
