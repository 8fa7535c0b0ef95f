// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/definition.h"

namespace qd::kube::kinds {

extern const Kind kResourceQuota;

/// Gives the containers of a new pod the defaults of the namespace's LimitRanges.
void applyLimitDefaults(const State &state, QJsonObject &pod);
Result<void> checkLimitRanges(const Write &write);

/// In thousandths, of the containers' "requests" or "limits" that are in effect at the same time.
qint64 podAmount(const QJsonObject &pod, const char *list, const QString &resource);
/// Returns whether the write uses more of a quota. Such writes must not run concurrently.
Result<bool> checkQuotas(const Write &write);
/// Whether objects of this kind can count towards the quota.
bool isCountedBy(const Object &quota, Kind kind);
/// The quota's status.used.
QJsonObject quotaUsage(const State &state, const Object &quota);

} // namespace qd::kube::kinds
