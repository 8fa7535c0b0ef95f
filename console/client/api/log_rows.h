// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/audit_record.h"
#include "shared/protocol/model/cluster_event.h"

/// The texts of events and audit records, for `qdctl` and the console.
namespace qd::session {

/// The message, with a note if the event is repeated or not stored yet.
QString eventMessage(const ClusterEvent &event);
/// The details and the error code, with the same note.
QString auditDetails(const AuditRecord &record);
/// "admin anna (3f9a1c0b)": with the start of the certificate's ID, as names are not unique.
QString auditCaller(const AuditRecord &record);

} // namespace qd::session
