// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/decision.h"

/// The fields that the server fills in, by kind.
namespace qd::kube::registry {

/// For a new object: its UID, creation time, initial status and what else its kind needs.
void initializeObject(const Inputs &in, QJsonObject &object);

/// For an update: restores what a client may omit or may not change.
void keepGeneratedFields(const Object &current, QJsonObject &next);

/// Keeps or assigns a Service's cluster IP and node ports. Returns whether any is new.
Result<bool> allocateAddresses(const Inputs &in, QJsonObject &service);

} // namespace qd::kube::registry
