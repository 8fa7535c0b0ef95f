// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::reconnect {

/// `quarterdeckd reconnect HOST...`: gives this node the others' addresses. It needs no quorum.
int reconnectCommand(const QStringList &words);

} // namespace qd::reconnect
