// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/operations/certificates/manager.h"
#include "agent/operations/ingress/engine/plan.h"
#include "agent/operations/ingress/loop.h"

namespace qd::ingress {

/// Compiles the routes, on every voter. The leader publishes them to the ingress nodes.
class Controller : public operations::Feature {
public:
    Controller(const operations::Context &context, certificates::Manager &certificates);

    void wake();
    Result<Settings> storedSettings() const;
    /// Without the nodes that have left the cluster.
    IngressSettings describe(const Settings &settings) const;
    const Table &table() const { return m_plan.table; }
    const QStringList &fullNamespaces() const { return m_plan.fullNamespaces; }
    /// Of table(); empty until that reflects the stored settings.
    QString revision() const;
    /// What keeps the routes from being compiled or published; usually empty.
    const QString &error() const { return m_loop.error(); }

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    using Values = certificates::StoredValues::Values;

    void follow();
    QList<Source> unitSources() const;
    Task<bool> step();
    void recordEvents(const Plan &next, const QList<Source> &sources);
    Task<> put(QString key, QByteArray value, const certificates::StoredValues *stored);
    Task<> publishTables();
    Task<> publishClass();
    Task<> publishStatus(QList<Source> sources);
    Task<> publish(QList<Source> sources);

    operations::Context m_context;
    certificates::Manager &m_certificates;
    control::NodeLookup m_nodes;
    QByteArray m_compiledSettings;
    IngressSettings m_settings;
    Plan m_plan;
    QSet<QString> m_sourceNames;
    std::map<kube::Key, QJsonValue> m_statuses; ///< that this leader has given to Ingresses
    rpc::Collection<IngressSettings> m_settingsRows{&IngressSettings::id};
    rpc::Collection<IngressRoute> m_routeRows{&IngressRoute::id};
    certificates::StoredValues m_records;
    certificates::StoredValues m_tables;
    certificates::StoredValues m_claim;
    certificates::StoredValues m_grant;
    Loop m_loop;
};

} // namespace qd::ingress
