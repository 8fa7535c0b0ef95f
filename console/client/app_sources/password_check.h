// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"
#include "shared/protocol/deployment/plan.h"

namespace qd::definition {

/// Fails if the plan gives a database a login that it does not accept. To find out, it logs in from
/// the database's own container. `former` are the objects that ran last.
Task<> checkPasswords(kubeclient::Client client, deploy::Plan plan, QList<QJsonObject> former);

} // namespace qd::definition
