// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/deployments/service.h"

/// Deployments of the application "blog", by its confined user.
namespace qd::opsim {

struct Agent;

inline constexpr const char *kBlogAccess = R"(
{apiVersion: v1, kind: Namespace, metadata: {name: blog}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: maria, namespace: blog}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding,
 metadata: {name: maria, namespace: blog}, roleRef: {kind: ClusterRole, name: edit},
 subjects: [{kind: ServiceAccount, name: maria, namespace: blog}]}
)";

/// Empty if it does not exist.
QJsonObject inBlog(kube::Kind kind, const QString &name);
bool hasRevision(int number);
/// Adds the method "deploy". It starts the order in its request, if there is one, and replies with
/// the last deployment.
deployments::Handler serveDeployments(Agent &agent);

} // namespace qd::opsim
