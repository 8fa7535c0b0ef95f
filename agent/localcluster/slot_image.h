// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/disk/system_disk.h"

namespace qd::host {

inline constexpr int kMaxSlotImageEntries = 256;

/// Unpacks the tar image of a verified slot into `directory`, unless that exists. The directory
/// appears only when it is complete. The image holds `os-release`, and files or symbolic links in
/// `bin`; any other entry is an error.
Result<void>
unpackSlot(const update::SystemDisk &disk, const update::Slot &slot, const QString &directory);

} // namespace qd::host
