// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/trash/engine/entries.h"

namespace qd::trash {

/// The "NAMESPACE/NAME" under which a workload without an owning application is listed.
using WorkloadNamer = std::function<QString(const Deleted &workload)>;

/// The applications in an entry, each as an entry of its own. One command can delete several, also
/// with their namespace. An object that belongs to none of them is part of each, so that it comes
/// back with the first. Pure.
QList<Entry> applicationsOf(const Entry &entry, const WorkloadNamer &nameOf);

} // namespace qd::trash
