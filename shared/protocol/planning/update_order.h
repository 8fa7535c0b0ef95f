// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"

/// Decides how each service's pods are replaced; see shared/formats/kube/handover.h. Pure.
namespace qd::deploy {

/// Gives a handover to each service that asks for an order and, by default, to each routed one.
/// It changes no pod template, so it restarts nothing. It also accepts its own result, as from a
/// stored revision. `claims` names the application's stored ones. Produces warnings.
Result<QStringList> chooseUpdateOrders(Application &app, const QStringList &claims);

} // namespace qd::deploy
