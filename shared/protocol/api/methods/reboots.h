// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/updates.h"
#include "shared/protocol/model/reboot_queue.h"

namespace qd::api {

inline constexpr Method<UpdateTarget, void> kUpdateReboot{
    "update.reboot", Access::Admin,
    "Queue a coordinated reboot, whatever the node's strategy and window."};
inline constexpr Method<UpdateTarget, void> kUpdateCancelReboot{
    "update.cancelReboot", Access::Operator, "Cancel a node's pending reboot."};
inline constexpr Method<NoParameters, Listing<RebootQueue>> kRebootLockQueues{
    "rebootlock.queues", Access::Viewer, "List the reboot locks with their holders and queues."};
inline constexpr Collection<RebootQueue> kRebootQueues{
    "rebootQueues", "key", "The reboot locks with their holders and queues."};
inline constexpr Collection<RebootProgress> kRebootProgress{
    "rebootProgress", "id", "One row: what the reboot of the connected node waits for."};

} // namespace qd::api
