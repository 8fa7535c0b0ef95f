// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_view_model.h"
#include "console/models/network/network_tables.h"
#include "console/models/network/policy_table.h"
#include "console/models/network/reachability.h"

namespace qd::models {

/// The model of the Network workspace.
class NetworkModel : public qd::models::ClusterViewModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::OverlayTable *nodes READ nodes CONSTANT)
    Q_PROPERTY(qd::models::LeaseTable *leases READ leases CONSTANT)
    /// The stored configuration on one line, or why there is none.
    Q_PROPERTY(QString config MEMBER m_config NOTIFY configChanged)
    Q_PROPERTY(bool testing MEMBER m_testing NOTIFY testChanged)
    Q_PROPERTY(QString testError MEMBER m_testError NOTIFY testChanged)
    Q_PROPERTY(QString testSummary MEMBER m_testSummary NOTIFY testChanged)
    /// These three are the fields of Reachability.
    Q_PROPERTY(QStringList testedNodes READ testedNodes NOTIFY testFinished)
    Q_PROPERTY(QVariantList testRows READ testRows NOTIFY testFinished)
    Q_PROPERTY(QStringList testFailures READ testFailures NOTIFY testFinished)
    Q_PROPERTY(qd::models::PolicyTable *policy READ policy CONSTANT)
    Q_PROPERTY(bool checking MEMBER m_checking NOTIFY checkChanged)
    /// The last reply of network.check, with `port` and `time`; or only `error`; or empty.
    Q_PROPERTY(QVariantMap verdict MEMBER m_verdict NOTIFY checkChanged)
public:
    explicit NetworkModel(QObject *parent = nullptr);

    OverlayTable *nodes() { return &m_nodes; }
    LeaseTable *leases() { return &m_leases; }
    QStringList testedNodes() const { return m_result.nodes; }
    QVariantList testRows() const { return m_result.rows; }
    QStringList testFailures() const { return m_result.failures; }
    Q_INVOKABLE void test();
    PolicyTable *policy() { return &m_policy; }
    Q_INVOKABLE void check(const QString &from, const QString &to, const QString &port);

Q_SIGNALS:
    void configChanged();
    void testChanged();
    void testFinished();
    void checkChanged();

private:
    QFuture<Result<QStringList>> fetchWarnings() override;
    void reset() override;
    void setConfig(const QString &config);
    void showVerdict(const QVariantMap &verdict);
    void showTest(Reachability result, const QString &error);

    OverlayTable m_nodes{this};
    LeaseTable m_leases{this};
    PolicyTable m_policy{this};
    QVariantMap m_verdict;
    bool m_checking = false;
    QString m_config;
    Reachability m_result;
    QString m_testError;
    QString m_testSummary;
    bool m_testing = false;
};

} // namespace qd::models
