// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/decision.h"

namespace qd::kube::registry {

/// Makes the built-in controllers the owner of the fields in which `next` differs from the current
/// object. A server-side apply then neither resets such a field without a conflict, nor removes it.
/// An object without managedFields gets none, and a status only once a client has written to it.
void recordControllerFields(const Inputs &in, QJsonObject &next);

} // namespace qd::kube::registry
