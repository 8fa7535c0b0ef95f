// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/engine_bus.h"

#include <QCborMap>
#include <QPointer>

namespace qd::nodeunits {

using Acted = std::function<void(const Result<QCborMap> &)>;

/// Does what a verb of systemctl does (the table in unit_act.cpp) and says how it went, once: {job,
/// result?} of a job, with `wait` when that has ended; {changes: [{type, path, target}]} of files.
/// Holds the bus until then. Handed back is what waits for a job's end, if that: who no longer
/// wants to know deletes it.
QPointer<QObject>
act(const std::shared_ptr<EngineBus> &bus, const QString &verb, const QString &unit, bool wait,
    const Acted &done);

/// The same of any method of the manager that makes a job: waits for its end.
QPointer<QObject> startJob(
    const std::shared_ptr<EngineBus> &bus, const QString &method, const QVariantList &arguments,
    const Acted &done);

} // namespace qd::nodeunits
