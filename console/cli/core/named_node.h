// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/client/api/node_units_api.h"

namespace qd::cli {

/// `use` gets the node of that name, or id, or unmistakable beginning of an id, and all nodes; when
/// there is none, the run ends with the sentence why.
void withNode(
    Invocation &run, const QString &name,
    const std::function<void(const Node &, const QList<Node> &all)> &use);

/// The option --node of what is about one node's own units.
Option nodeOption();
/// `use` gets the units of the node that --node names, or of the one that is connected to.
void withEngine(Invocation &run, const std::function<void(const session::NodeUnitsApi &)> &use);

} // namespace qd::cli
