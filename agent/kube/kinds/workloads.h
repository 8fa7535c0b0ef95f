// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/resources.h"

namespace qd::kube::kinds {

extern const Kind kStatefulSet;
extern const Kind kControllerRevision;
extern const Kind kCronJob;
extern const Kind kAutoscaler;

/// The field of an autoscaler's metric that belongs to a type: "pods" for "Pods".
std::string metricSourceField(const QString &type);

} // namespace qd::kube::kinds
