// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace qd::http {

/// Whether a process of a container has created this socket of the caller's network namespace.
/// `cgroupId` is from sock_diag(7), or 0. A container that the caller is in does not count.
bool isContainerSocket(quint64 cgroupId, quint32 inode);

} // namespace qd::http
