// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/engine/configuration.h"
#include "shared/protocol/api/methods/ingress.h"

/// The counters that HAProxy keeps for each backend. They are read only on request.
namespace qd::ingress {

/// `dump` is from "show stat".
QList<api::RouteTraffic> parseTraffic(const QString &dump, const Configuration &configuration);
/// Adds up the rows of several nodes.
QList<api::RouteTraffic> sumTraffic(const QList<api::RouteTraffic> &rows);

} // namespace qd::ingress
