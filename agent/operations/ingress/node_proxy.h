// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/cluster_collection.h"
#include "agent/operations/core/context.h"
#include "agent/operations/ingress/gateway.h"
#include "agent/operations/ingress/haproxy.h"
#include "agent/operations/ingress/lost_servers.h"
#include "shared/protocol/api/methods/ingress.h"

namespace qd::ingress {

/// Runs HAProxy while the store has a table for this node.
class NodeProxy : public operations::Feature {
public:
    explicit NodeProxy(const operations::Context &context);

    Task<api::IngressSupport> check(QList<int> ports, std::optional<bool> ipv6) const;
    Task<api::IngressTraffic> traffic();
    Task<control::Gathered<IngressNode>> gather() { return m_rows.gather(); }

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    using Pems = QMap<QString, QByteArray>;
    struct Desired {
        QString revision;
        Table table;
        Pems pems;
        Configuration configuration;
    };

    /// From the store or, after a start without a quorum, from the node's checkpoint.
    QByteArray value(const QString &name) const;
    void invalidate();
    void decide(operations::Step &step);
    Task<> serve();
    Task<> watchServers();
    bool servesIpv6(std::optional<bool> setting) const;
    /// A Service that is served at all addresses yields its port to the ingress.
    enum class Rivals { All, Unyielding };
    Result<void> checkNoServiceHas(const QList<int> &ports, Rivals rivals) const;
    Task<> remove();
    Result<Desired> readDesired();
    Task<> apply();
    Task<> reload(Desired desired);
    Task<> findRejected(Desired desired);
    Result<void> checkComplete(const Desired &desired) const;
    void report(IngressNode::State state, const QString &message);

    operations::Context m_context;
    Haproxy m_haproxy;
    Haproxy::Info m_info;             ///< empty while it does not respond
    std::optional<Desired> m_desired; ///< empty after a change of its inputs
    Holds m_holds;
    RemoteServers m_remoteServers;
    QSet<QString> m_lostServers;
    TaskHandle m_watching;
    std::optional<Gateway> m_gateway;     ///< only on the mesh
    QMap<QString, QString> m_unreachable; ///< as in Configuration
    qint64 m_stepMs = 0;                  ///< monotonic
    QByteArray m_savedText;
    QHash<QString, bool> m_isAccepted; ///< HAProxy's verdicts on certificates, by digest
    bool m_hasSynced = false;
    IngressNode m_row; ///< its state is Unknown while this is not an ingress node
    control::ClusterCollection<IngressNode> m_rows;
    operations::Records<QByteArray> m_stored;
    operations::Controller m_controller;
};

} // namespace qd::ingress
