// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/reboot_slots.h"

namespace qd::api {

struct LockGroup {
    QString group;
    QD_FIELDS(group)
};

struct LockHolder {
    QString group;
    QString holder; ///< machine ID; empty: the connected node
    QD_FIELDS(group, holder)
};

struct LockClaim {
    QString holder;
    qint64 fence = 0;
    QD_FIELDS(holder, fence)
};

struct LockLimit {
    QString group;
    std::optional<qint64> max;
    QD_FIELDS(group, max)
};

struct LockLimitChange {
    qint64 old = 0;
    RebootSlots lock;
    QD_FIELDS(old, lock)
};

struct Reboot {
    QString group;
    Truncated delay = 0; ///< seconds
    QD_FIELDS(group, delay)
};

inline constexpr Method<LockGroup, RebootSlots> kRebootLockGet{
    "rebootlock.get", Access::Viewer, "Get the reboot lock."};
inline constexpr Method<LockHolder, LockClaim> kRebootLockLock{
    "rebootlock.lock", Access::Operator, "Acquire a reboot slot."};
inline constexpr Method<LockHolder, RebootSlots> kRebootLockUnlock{
    "rebootlock.unlock", Access::Operator, "Release a reboot slot."};
inline constexpr Method<LockLimit, LockLimitChange> kRebootLockSetMax{
    "rebootlock.setMax", Access::Operator, "Set the number of reboot slots."};
inline constexpr Method<Reboot, void> kRebootLockReboot{
    "rebootlock.reboot", Access::Admin, "Acquire a slot, then reboot the node."};

} // namespace qd::api
