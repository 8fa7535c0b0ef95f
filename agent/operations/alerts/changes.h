// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/operations/alerts/engine/records.h"
#include "shared/async/task.h"

namespace qd::alerts {

/// The writes that control methods request. The limits on counts are checked against `records`.
struct Changes {
    Task<> setReceiver(api::SetAlertReceiver settings) const;
    Task<> removeReceiver(QString name) const;
    Task<AlertSilence> addSilence(api::AddAlertSilence request, QString creator) const;
    Task<> removeSilence(QString id) const;
    /// Checks that the caller may report this source. Writes only if the report has changed.
    Task<> report(api::AlertReport request, rpc::Caller caller) const;
    /// A current read of one receiver.
    Task<Receiver> readReceiver(QString name) const;

    const control::FeatureContext &agent;
    const Records &records;
};

} // namespace qd::alerts
