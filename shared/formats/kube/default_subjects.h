// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The objects that the rows of cluster_defaults.h concern. Each function filters a list. Pure.
namespace qd::kube::defaults {

using Objects = QList<QJsonObject>;

inline constexpr const char *kRoleLabel = "node-role.kubernetes.io/control-plane";
/// The kinds that create pods from a template.
inline constexpr const char *kTemplateKinds =
    "Deployment StatefulSet DaemonSet ReplicaSet ReplicationController Job CronJob";
/// Matches the annotations that release 0.3 ignored, and that can fail a request that it served.
inline constexpr const char *kNginxLimits =
    R"(nginx\.ingress\.kubernetes\.io/)"
    "(limit-rp[sm]|proxy-body-size|proxy-connect-timeout|rewrite-target)";

Objects unservedBalancers(Objects services);
Objects earlierComposeServices(Objects services);
Objects fromComposeOrForm(Objects objects);
Objects servingVisitors(Objects servicesAndIngresses);
Objects withNginxLimits(Objects ingresses);
Objects unlabelledVoters(Objects nodes);
Objects volumesKeepingGroups(Objects volumes);
Objects templatesNamingNodes(Objects workloads);
Objects podsPlacedByRole(Objects pods);
Objects podsWithDiskLimits(Objects pods);
Objects podsBelowTopPriority(Objects pods);
Objects podsOnKubeletPort(Objects pods);

} // namespace qd::kube::defaults
