// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/log_listing.h"
#include "console/client/api/log_rows.h"
#include "shared/protocol/api/methods/events.h"

namespace qd::cli {
namespace {

std::optional<LogListing::Row> formatAuditRecord(const Values &values, const AuditRecord &record)
{
    using Outcome = AuditRecord::Outcome;
    const bool matches = matchesPart(values, "caller", record.caller + u' ' + record.certificate) &&
                         matchesGroup(values, "action", record.action) &&
                         matchesPart(values, "target", record.target) &&
                         matchesGroup(values, "result", record.resultName());
    if (!matches && record.action != u"log.gap") // the missing records might have matched
        return std::nullopt;
    const Tone tone = record.result == Outcome::Ok        ? Tone::Plain
                      : record.result == Outcome::Unknown ? Tone::Warning
                                                          : Tone::Bad;
    return LogListing::Row{
        codec::toJson(record),
        {session::auditCaller(record), record.action, record.target,
         Cell(record.resultName(), tone), session::auditDetails(record)}};
}

void listAudit(Invocation &run)
{
    const auto format = [&run](const QCborMap &row) {
        return codec::fromCbor<AuditRecord>(row).map(
            [&run](const AuditRecord &record) { return formatAuditRecord(run.values(), record); });
    };
    const auto hasNoResult = [](const QCborMap &row) {
        return row.value(QLatin1String("error")).toString() == AuditRecord::kNoResult;
    };
    printLog(
        run, {api::kAudit.name,
              {"CALLER", "ACTION", "TARGET", "RESULT", "DETAILS"},
              "No audit records",
              format,
              hasNoResult});
}

} // namespace

QD_COMMAND(440)
Applet auditApplet()
{
    Applet applet;
    applet.words = QStringList{"audit"};
    applet.summary = "List who changed what in the last seven days.";
    applet.details = "Needs the operator role. Reads and secret values are not recorded.";
    applet.options =
        logListingOptions() +
        QList<Option>{
            {"caller", "TEXT", "only callers whose name or certificate ID contains TEXT"},
            {"action", "ACTION", "only this action, or a group such as \"unit\""},
            {"target", "TEXT", "only targets that contain TEXT"},
            {"result", "RESULT", "only this result", {}, {"ok", "failed", "refused", "unknown"}}};
    applet.examples =
        QStringList{"qdctl audit --since today --action unit", "qdctl audit --result refused"};
    applet.run = listAudit;
    return applet;
}

} // namespace qd::cli
