// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/log_rows.h"

#include "shared/net/security/access_id.h"

namespace qd::session {
namespace {

QString withLogNotes(QString text, qint64 count, bool isPending)
{
    if (count > 1)
        text += QStringLiteral(" (%1 times)").arg(count);
    if (isPending)
        text += QStringLiteral(" (not stored yet)");
    return text.trimmed();
}

} // namespace

QString eventMessage(const ClusterEvent &event)
{
    return withLogNotes(event.message, event.count, event.pending);
}

QString auditCaller(const AuditRecord &record)
{
    if (record.certificate.isEmpty())
        return record.caller;
    return record.caller + " (" + security::shortAccessId(record.certificate) + u')';
}

QString auditDetails(const AuditRecord &record)
{
    const QString error = record.error.isEmpty() ? QString() : "error=" + record.error + u' ';
    return withLogNotes((error + record.details).trimmed(), record.count, record.pending);
}

} // namespace qd::session
