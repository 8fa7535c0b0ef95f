// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/protocol/api/stored_record.h"

/// Where and how automations are stored; see the README.
namespace qd::automations {

inline constexpr api::RecordFormat kFormat{"an automation", 1, 4 << 20};

inline const QString kRoot = operations::kVoterRoot + QStringLiteral("/automations");
inline const QString kRecords = kRoot + "/records/";
inline const QString kLeases = kRoot + "/leases/";
inline const QString kHistory = kRoot + "/history/";
inline const QString kPayloads = operations::kSecretRoot + QStringLiteral("/automations/");

} // namespace qd::automations
