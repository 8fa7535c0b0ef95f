// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/health/alarms.h"

namespace qd::session {

using health::alarmsOf;
using health::alarmText;

} // namespace qd::session
