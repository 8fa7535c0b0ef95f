// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/deployments/upgrade_pod.h"

namespace qd::deployments {

/// The pod that serves a copy of a database's volume, so that a client can load a dump into it. It
/// succeeds only if that client has confirmed the load, and the server has then shut down. Pure.
QJsonObject loadPodOf(const QString &name, const UpgradeSide &database);

} // namespace qd::deployments
