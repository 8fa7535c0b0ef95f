// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::scripting {

/// Ends this process with kMemorySignal once its private resident memory has grown by `memoryMiB`.
/// A resource limit cannot do that: the engine reserves tens of GiB of addresses.
Result<void> limitMemory(int memoryMiB);

} // namespace qd::scripting
