// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/words.h"
#include "shared/protocol/model/audit_record.h"
#include "shared/protocol/model/cluster_event.h"

#include <QJsonObject>

/// Tones, links and export formats of events and audit records. Pure.
namespace qd::models {

/// The arguments of ClusterSession::showObject(). An empty `kind` means that there is no link.
struct ObjectLink {
    QString kind;
    QString key;
    QString node;
};

Tone::Value logTone(const ClusterEvent &event);
Tone::Value logTone(const AuditRecord &record);
ObjectLink linkOf(const ClusterEvent &event);
ObjectLink linkOf(const AuditRecord &record);

/// One CSV record (RFC 4180). A cell that a spreadsheet would evaluate gets a leading apostrophe.
QByteArray csvRecord(const QStringList &cells);

} // namespace qd::models
