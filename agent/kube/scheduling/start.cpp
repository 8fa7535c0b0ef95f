// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/start.h"

qd::control::Feature qd::kube::scheduling::start(const Context &, Leadership &, fleet::Service &)
{
    return nullptr;
}
