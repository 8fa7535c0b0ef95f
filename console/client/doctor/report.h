// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/doctor/plan.h"

#include <QJsonObject>

namespace qd::doctor {

/// From best to worst. Skipped: the check does not apply. Unknown: it could not run.
enum class Status { Skipped, Passed, Warning, Unknown, Failed };

struct Finding {
    Check check = Check::Agents;
    Status status = Status::Passed;
    QString node; ///< its name; empty: the cluster
    QString message = {};
    QString fix = {};
};

struct CheckResult {
    QString id;
    Status status = Status::Skipped;
    QString summary;
    int passed = 0;
    QList<Finding> findings; ///< those that did not pass, worst first
};

struct Report {
    QList<Finding> findings;
    qsizetype clusterNodes = 0;
    QList<Node> checkedNodes;
    QList<Finding> advice = {}; ///< part of no check, and of no status

    /// One for each Check, in order.
    QList<CheckResult> checks() const;
    Status status() const;
    QJsonObject toJson() const;
};

QString statusName(Status status);

} // namespace qd::doctor
