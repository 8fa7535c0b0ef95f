// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/health/problems.h"

namespace qd::health {

/// By problem ID, both before and after the grouping.
using ProblemWorkloads = QHash<QString, kube::ObjectPtr>;

struct GroupedProblems {
    Problems problems;
    ProblemWorkloads workloads;
};

/// Replaces the problems of a workload, its pods, and the Services and routes that it leaves
/// without endpoints by one `application.unhealthy`, whose ID outlasts the pods. It has their worst
/// severity and their most specific cause. Volumes are named by their claims.
GroupedProblems groupedByApplication(const Problems &problems, const kube::State &state);

/// The object itself if no built-in workload controls it.
kube::ObjectPtr controllingWorkload(const kube::State &state, const kube::ObjectPtr &object);
/// "NAMESPACE/NAME", by the rules of docs/reference/applications.md.
QString applicationOf(const kube::Object &workload);

} // namespace qd::health
