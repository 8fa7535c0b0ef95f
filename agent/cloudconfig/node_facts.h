// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cloudconfig/plan.h"

namespace qd::cloudconfig {

/// The user data that a node boots with.
inline const QString kUserDataPath = QStringLiteral("/var/lib/coreos-install/user_data");

/// Reads the files below `root` that a plan depends on. The addresses are /etc/environment's.
Result<NodeFacts> readNodeFacts(const QString &root);

/// Whether this is a node of a local cluster whose /etc and /var/lib are those of the host.
bool sharesHostFiles();

} // namespace qd::cloudconfig
