// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/model.h"

/// The nftables form of the model. A script has only constants, numbers, and validated interface
/// names and MAC addresses.
namespace qd::policy {

inline constexpr char kPolicyTable[] = "quarterdeck-policy";

/// Replaces the tables in one transaction. `model` has one node's endpoints. If none is filtered or
/// has a port, and the node is no Calico host, the result is removalScript().
QByteArray tableScript(const Model &model, bool isCalicoHost);
QByteArray removalScript(const char *family = "inet");

} // namespace qd::policy
