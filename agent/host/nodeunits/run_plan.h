// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/settings.h"
#include "shared/protocol/model/unit_run.h"

#include <QVariantList>

/// What is asked of an engine so that a command runs as a unit of its own (S155 to S160). Pure.
namespace qd::nodeunits {

struct RunPlan {
    QString service;
    QList<Setting> settings;
    QString timer; ///< that starts it; empty: it starts at once
    QList<Setting> timerSettings;
};

/// `program`: the command's file; `spare`: what a unit is called that has no name, without its
/// type. Error: code::badInput.
Result<RunPlan> planOf(const UnitRun &wish, const QString &program, const QString &spare);

/// The arguments of StartTransientUnit.
QVariantList argumentsOf(const RunPlan &plan);

} // namespace qd::nodeunits
