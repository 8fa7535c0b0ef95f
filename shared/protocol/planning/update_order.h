// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"

/// Decides how each service's pods are replaced; see shared/formats/kube/handover.h. Pure.
namespace qd::deploy {

/// On a Deployment: "start-first" or "stop-first", as its author has asked.
inline constexpr const char *kUpdateOrderAnnotation = "quarterdeck/update-order";

struct UpdateFacts {
    bool isAdopted = false;  ///< the cluster has the default "seamless-updates"
    QStringList claims = {}; ///< the application's, as stored
};

/// Gives a handover to each service that asks for an order and, by default, to each routed one.
/// It changes no pod template, so it restarts nothing. It also accepts its own result, as from a
/// stored revision. Produces warnings.
Result<QStringList> chooseUpdateOrders(Application &app, const UpdateFacts &facts);

} // namespace qd::deploy
