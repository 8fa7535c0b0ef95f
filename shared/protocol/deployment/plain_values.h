// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"

namespace qd::deploy {

/// Compose keeps all of a service's variables and commands in Secrets. Returns those that need no
/// masking; docs/reference/deploying.md has the rule. Empty for any other object. Pure.
kube::StringMap plainValuesOf(const QJsonObject &secret, const Application &application);

} // namespace qd::deploy
