// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/raft/raft.h"

namespace qd::raft::test {

/// How a story tells of what members say and keep: short, and without what means nothing there.
QString told(Role role);
QString told(const Entry &entry);
QString told(const std::vector<Entry> &entries);
QString told(const Membership &membership);
QString told(const Message &message);
/// One member at a glance.
QString told(const Raft &raft);

} // namespace qd::raft::test
