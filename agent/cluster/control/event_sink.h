// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/cluster_event.h"

namespace qd::control {

/// Where features report to the `events` collection.
class EventSink {
public:
    virtual ~EventSink() = default;
    /// Returns at once; the event is stored later. Set `severity`, `kind`, `subject` and `message`.
    /// `time` defaults to now and `node` to this node. Leave `id` empty, unless several nodes may
    /// report the same occurrence: events with the same ID are shown once. Viewers can read events,
    /// so they must contain no secret.
    virtual void record(ClusterEvent event) = 0;
};

} // namespace qd::control
