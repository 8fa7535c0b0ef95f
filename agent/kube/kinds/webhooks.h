// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/resources.h"

namespace qd::kube::kinds {

extern const Kind kMutatingWebhooks;
extern const Kind kValidatingWebhooks;

} // namespace qd::kube::kinds
