// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/quorum_status.h"

namespace qd::api {

inline constexpr Method<NoParameters, QuorumStatus> kClusterQuorum{
    "cluster.quorum", Access::Viewer, "Get whether the node is in contact with a quorum."};
inline constexpr Collection<QuorumStatus> kQuorum{
    "quorum", "nodeId", "One row: whether the node is in contact with a quorum."};

} // namespace qd::api
