// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

/// Full package versions. One that the node has not reported is empty.
struct NodeVersions {
    QString nodeId;
    QString agent;
    QString unitEngine; ///< starts with "systemd" if that runs the units
    QString installed;  ///< what the programs would be after a restart
    QD_FIELDS(nodeId, agent, unitEngine, installed)

    bool isAgentOutdated() const { return agent != installed; }
    bool isUnitEngineOutdated() const
    {
        return !unitEngine.isEmpty() && !unitEngine.startsWith(u"systemd") &&
               unitEngine != installed;
    }
};

inline constexpr Method<NoParameters, Items<NodeVersions>> kNodeVersions{
    "node.versions", Access::Viewer, "List the running and installed versions of present nodes."};

} // namespace qd::api
