// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

/// Events as events.k8s.io/v1, and HorizontalPodAutoscalers as autoscaling/v1.
namespace qd::kube::server {

QJsonObject toAlias(Kind kind, QJsonObject stored);
/// For an object, or a patch that has an object's form. Fails if the write would drop settings of
/// `current`, which may be null, that the alias cannot express.
Result<QJsonObject> fromAlias(Kind kind, QJsonObject sent, const ObjectPtr &current);

} // namespace qd::kube::server
