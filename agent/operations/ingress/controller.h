// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/operations/certificates/manager.h"
#include "agent/operations/ingress/engine/plan.h"
#include "agent/operations/ingress/engine/unconfirmed.h"

namespace qd::ingress {

/// Compiles the routes, on every voter. The leader publishes them to the ingress nodes.
class Controller : public operations::Feature {
public:
    Controller(const operations::Context &context, certificates::Manager &certificates);

    void wake();
    bool isPublisher() const { return m_leader.isActive(); }
    const operations::Records<Settings> &storedSettings() const { return m_stored; }
    /// Without the nodes that have left the cluster.
    IngressSettings describe(const Settings &settings) const;
    const Table &table() const { return m_plan.table; }
    const QList<IngressRoute> &rows() const { return m_plan.rows; }
    /// Ends once table() and rows() reflect every write that has been acknowledged.
    Task<> catchUp();
    const operations::Records<Unconfirmed> &storedUnconfirmed() const { return m_unconfirmed; }
    /// As it will be once table() is published.
    Result<Unconfirmed> unconfirmed() const;
    const QStringList &fullNamespaces() const { return m_plan.fullNamespaces; }
    /// Of table(); empty until that reflects the stored settings.
    QString revision() const;
    /// What keeps the routes from being compiled or published; usually empty.
    QString error() const { return (isPublisher() ? m_leader : m_follower).error(); }

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    QList<Source> unitSources() const;
    bool isUsed() const;
    operations::Controller::Spec specFor(operations::Scope scope);
    void decide(bool leads, operations::Step &step);
    operations::Controller::Spec withholdingSpec();
    Task<> withhold(kube::ObjectPtr ingress);
    Task<> reconcile(bool leads);
    void recordEvents(const Plan &next, const QList<Source> &sources);
    QList<store::WriteRequest> tableWrites() const;
    Task<> publishClass();
    Task<> publishStatus(QList<Source> sources);
    Task<> publish(QList<Source> sources);

    operations::Context m_context;
    certificates::Manager &m_certificates;
    control::NodeLookup m_nodes;
    quint64 m_compiledIndex = 0; ///< of the settings
    quint64 m_begunCompilations = 0;
    quint64 m_compilation = 0; ///< the number of the one that has made m_plan
    IngressSettings m_settings;
    Plan m_plan;
    QSet<QString> m_sourceNames;
    std::map<kube::Key, QJsonValue> m_statuses; ///< that this leader has given to Ingresses
    rpc::Collection<IngressSettings> m_settingsRows{&IngressSettings::id};
    rpc::Collection<IngressRoute> m_routeRows{&IngressRoute::id};
    operations::Records<Settings> m_stored;
    operations::Records<Owners> m_owners;
    operations::Records<QByteArray> m_tables;
    operations::Records<QByteArray> m_claim;
    operations::Records<QByteArray> m_grant;
    operations::Records<QByteArray> m_public; ///< the index of settings that have had a public node
    operations::Records<Unconfirmed> m_unconfirmed{m_context.agent.store, kUnconfirmedKey, kFormat};
    operations::Controller m_leader{m_context.runtime, specFor(operations::Scope::LeaderWithPods)};
    operations::Controller m_follower{m_context.runtime, specFor(operations::Scope::EveryNode)};
    operations::Controller m_withholder{m_context.runtime, withholdingSpec()};
};

} // namespace qd::ingress
