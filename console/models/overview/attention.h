// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "cluster_state.h"

#include <QCoreApplication>

namespace qd::models {

/// A problem, or an operation in progress.
struct Finding {
    Tone::Value tone = Tone::Warn;
    QString title;
    QString detail;
    QString kind; ///< with `key` and `node`, the arguments of ConsoleSession::showObject()
    QString key;
    QString node;
    int done = 0; ///< of an operation's `total` steps
    int total = 0;
};

/// What the Overview lists. Pure.
class Attention {
    Q_DECLARE_TR_FUNCTIONS(Attention)
public:
    static constexpr int kNearlyFullPercent = 90;
    static constexpr int kFullPercent = 97;
    static constexpr int kExpiryWarningDays = 14;
    static constexpr int kMaxAdvisedVoters = 7;

    /// Errors before warnings, and causes (quorum, nodes) before their effects (workloads).
    static QList<Finding> problems(const ClusterState &state);
    /// Drains, rollouts and updates that are running.
    static QList<Finding> operations(const ClusterState &state);

private:
    explicit Attention(const ClusterState &state);

    void checkQuorum();
    void checkNode(const Node &node);
    void checkUnits();
    void checkPods();
    void checkTask(const FleetTask &task);
    void checkUpdates();
    void checkCertificates();
    QString nodeName(const QString &id) const;
    Finding describe(const FleetTask &task) const;

    const ClusterState &m_state;
    QList<Finding> m_findings;
};

} // namespace qd::models
