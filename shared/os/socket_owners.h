// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <sys/types.h>

namespace qd::os {

/// A process that holds each socket, by the socket's inode, as far as this user may see them.
QHash<quint64, pid_t> socketOwners();

} // namespace qd::os
