// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/node_process.h"

#include <QList>

namespace qd::session {

/// A line of a process tree.
struct TreeProcess {
    NodeProcess process;
    int depth = 0;
    /// For each step down to it, whether a sibling comes below: what a drawn tree needs.
    QList<bool> goesOn;
};

/// Processes as a tree in reading order: children below their parent, by pid. Whose parent is not
/// among them stands at the top.
QList<TreeProcess> processTree(const QList<NodeProcess> &processes);
/// "├─" and the like before a line of a tree; empty at the top.
QString branchText(const TreeProcess &line);

} // namespace qd::session
