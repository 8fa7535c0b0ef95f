// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/controller.h"
#include "agent/operations/ingress/node_proxy.h"
#include "shared/protocol/deployment/routes.h"

namespace qd::ingress {

/// Finds out whether routes are in effect, for commands and for health. On the leader, it collects
/// the confirmations of the nodes; see engine/unconfirmed.h.
class RouteCheck {
public:
    RouteCheck(const operations::Context &context, Controller &controller, NodeProxy &proxy);

    /// It reflects every write that has been acknowledged.
    Task<deploy::RouteFaults> faultsOf(deploy::RouteQuery query);
    QList<HealthProblem> problems() const;

private:
    void decide(operations::Step &step);
    Task<> confirm();
    Result<void> checkProtected(const deploy::RouteQuery &query) const;
    Task<> probe(QString ns, IngressRoute route);

    operations::Context m_context;
    control::NodeLookup m_nodes;
    Controller &m_controller;
    NodeProxy &m_proxy;
    QMap<QString, qint64> m_waitsSinceMs; ///< monotonic, by machine ID
    operations::Controller m_confirmer;
};

} // namespace qd::ingress
