// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/scheduler.h"

/// A decision of the engine in a sentence.
namespace qd::fleet {

/// What came of asking the machines.
struct Findings {
    qsizetype machines = 0;              ///< that are there
    QMap<QString, QStringList> refusals; ///< why not -> how those machines are called
    bool complete = true;                ///< false: they are too many to ask each
};

/// Why there. `there`: what was on the machine before.
QString placedText(
    const Workload &workload, const Machine &machine, const Tenants &there, Policy policy,
    const Findings &findings);
/// Why nowhere.
QString waitsText(const Findings &findings);

/// "0.5"
QString cpuText(qint64 thousandths);

} // namespace qd::fleet
