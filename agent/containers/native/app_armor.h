// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"

namespace qd::nativeruntime {

/// The container's profile, which is loaded by then; empty if it gets none. It blocks.
Result<QString> prepareAppArmor(const Launch &launch);

/// Whether it asks for a profile of its own, on a node without AppArmor.
bool lacksNamedProfile(const Launch &launch);

/// The source of kDefaultAppArmor.
QString defaultProfileText();

} // namespace qd::nativeruntime
