// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/engine_bus.h"

namespace qd::nodeunits {

struct Kill {
    QString unit;
    QString signal;  ///< "TERM", "SIGTERM" or a number; empty: TERM
    quint32 pid = 0; ///< one process of the unit; 0: by `whom`
    QString whom;    ///< "all", "main" or "control"; empty: all
};

/// Sends a signal to a unit's processes. One process gets it only while it belongs to the unit:
/// another that has come to its number in between is never hit. Errors: code::badInput,
/// code::notFound, code::denied, and the engine's.
void kill(
    const std::shared_ptr<EngineBus> &bus, const Kill &what,
    const std::function<void(const Result<void> &)> &done);

} // namespace qd::nodeunits
