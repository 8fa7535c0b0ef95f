// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

namespace qd::definition {

/// A pod's TCP ports, by the kind of Service that leads to them.
struct ServedPorts {
    QList<int> routed;
    QList<int> others;
};

/// `objects` are those of the pod's application. Pure.
ServedPorts servedPortsOf(const Objects &objects, const QJsonObject &pod);

} // namespace qd::definition
