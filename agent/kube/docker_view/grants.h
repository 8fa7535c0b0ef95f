// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "shared/protocol/api/methods/docker_view.h"

namespace qd::kube::dockerview {

/// Serves app.dockerView.
Task<api::DockerView> changeGrant(Context context, api::DockerViewChange request);

} // namespace qd::kube::dockerview
