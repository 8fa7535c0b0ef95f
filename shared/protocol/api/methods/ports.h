// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

/// With the value "off", a Service is accepted although a node's program has its port.
inline constexpr char kPortCheckAnnotation[] = "quarterdeck/port-check";

struct PortsInUse {
    QStringList ports; ///< such as "80/TCP"
    QD_FIELDS(ports)
};

inline constexpr Method<NoParameters, PortsInUse> kNodePortsInUse{
    "nodeports.inUse", Access::Node, "List the ports on which this node's programs listen.",
    Effect::Read};

} // namespace qd::api
