// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/events/engine/fleet_events.h"
#include "shared/base/result.h"
#include "shared/protocol/model/audit_record.h"

#include <QCborMap>

/// What the audit log records of a request and its result.
namespace qd::events {

/// Sets `target` and `details` from the parameters that the method declares (`fields`) and that
/// are on the allow-list. Any other parameter is omitted.
void describeRequest(
    AuditRecord &record, const QCborMap &params, const QStringList &fields, const NodeNames &names);
/// The object of a request that names none. `node` is the node that handles it. Empty: the cluster.
QString impliedTarget(const AuditRecord &record, const QString &node);
/// Sets `result` and `error` from the reply to the control method `record.action`.
void describeResult(AuditRecord &record, const Result<QCborMap> &reply);
/// Sets `result` and `error` from an HTTP status.
void describeStatus(AuditRecord &record, int status);

/// Whether the record is about an application's key, which has no hidden name in its path.
bool isOrdinaryKeyWrite(const AuditRecord &record);

} // namespace qd::events
