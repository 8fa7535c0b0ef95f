// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/resources.h"

namespace qd::kube::kinds {

extern const Kind kStatefulSet;
extern const Kind kControllerRevision;
extern const Kind kCronJob;
extern const Kind kAutoscaler;

} // namespace qd::kube::kinds
