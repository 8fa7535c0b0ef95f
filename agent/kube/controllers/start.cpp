// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/start.h"

qd::control::Feature qd::kube::controllers::start(const Context &, Leadership &)
{
    return nullptr;
}
