// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube {

/// The object that a reference names by apiVersion, kind and name. Empty if the kind is not served
/// here, or if `dependent` cannot have an owner of that kind.
std::optional<Key>
ownerKey(const State &state, const Object &dependent, const QJsonObject &reference);
/// Null if the object has no controller, or if the controller no longer exists.
ObjectPtr controllerOf(const State &state, const Object &object);

} // namespace qd::kube
