// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/engine/records.h"
#include "shared/net/rpc/methods.h"

/// Validates requests and turns them into records. No error quotes a secret.
namespace qd::alerts {

inline constexpr qsizetype kMaxReceivers = 20;
inline constexpr qsizetype kMaxSilences = 100;
inline constexpr qsizetype kMaxAlertsPerSource = 100;
/// Of the stored reports of all sources.
inline constexpr qsizetype kMaxReportBytes = 256 << 10;

/// For the name of a receiver or source, and the ID of a silence.
Result<void> checkName(const QString &name);
Result<void> checkReceiver(const api::SetAlertReceiver &settings);
Result<AlertSilence> silenceFrom(const api::AddAlertSilence &request, const QDateTime &now);
/// An automation may report only the source of its own name; others need the role operator.
Result<void> checkReporter(const rpc::Caller &caller, const QString &source);
/// Cuts long texts. An alert that is in `previous` keeps its start time.
Result<Report>
reportFrom(const api::AlertReport &request, const Alerts &previous, const QDateTime &now);

} // namespace qd::alerts
