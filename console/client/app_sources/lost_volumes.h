// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/consent.h"
#include "console/client/kube/client.h"
#include "shared/protocol/deployment/plan.h"

namespace qd::definition {

/// The claims that a removal deletes, and whose data a storage driver then erases. The trash gets
/// only the data of built-in volumes.
Task<QStringList> claimsLostBy(kubeclient::Client client, deploy::Plan removal);
/// The same, for session::requireConsent().
Task<session::Losses> lossesOfRemoval(kubeclient::Client client, deploy::Plan removal);

} // namespace qd::definition
