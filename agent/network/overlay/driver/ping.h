// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/async/task.h"

namespace qd::network {

/// For each target, the round-trip time in microseconds, or the error; code::deadline: no reply.
using PingResults = QList<Result<qint64>>;

/// Sends ICMP echo requests from `source`, and repeats the unanswered ones for up to 3 seconds.
/// `sizes` are those of the IP packets to the first targets; the others get small ones.
/// `mark` is their packet mark, which selects the routing table.
Task<PingResults> ping(Ipv4 source, QList<Ipv4> targets, QList<int> sizes = {}, quint32 mark = 0);

} // namespace qd::network
