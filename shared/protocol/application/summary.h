// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"

namespace qd::definition {

struct SummaryLine {
    QString subject; ///< a service or a domain
    QString change;
    bool isLoss = false;

    QString text() const { return subject + ": " + change; }
};

/// What a plan does to services, images, variables and domains. It has no variable's value. Pure.
QList<SummaryLine> summarize(const QList<deploy::Change> &changes);
/// A warning for each route or port that stays, but loses its login or an address list.
QStringList lostRestrictions(const QList<deploy::Change> &changes);
/// A warning for each port that a restriction closes. Fails if one cannot be closed.
Result<QStringList> checkBypasses(const QList<deploy::Change> &changes);

} // namespace qd::definition
