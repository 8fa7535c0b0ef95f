// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/resource_attributes.h"
#include "shared/base/result.h"

/// The limits that cgroup v2 enforces with BPF programs. A program stays attached until its cgroup
/// and all sockets of that cgroup are gone, so it outlives the engine. Each call replaces the
/// programs of an earlier call, also of an earlier engine, and leaves those of others alone.
namespace qd::units {

/// `directory` is that of the cgroup, and empty on a machine without cgroup v2.
Result<void> filterAddresses(const QString &directory, const AddressFilter &filter);
Result<void>
filterDevices(const QString &directory, const std::optional<QList<AllowedDevice>> &allowed);

} // namespace qd::units
