// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/core/controller.h"

namespace qd::upgrade {

/// Encrypts the traffic between the nodes, if that can hurt nothing. Otherwise health reports why
/// not, until the cause is gone or an admin chooses plain text. A switch that has interrupted
/// traffic is not repeated.
class PodNetwork {
public:
    explicit PodNetwork(const operations::Context &context);

    const operations::RecordMirror &config() const { return m_config; }
    const operations::RecordMirror &verdict() const { return m_verdict; }
    const operations::RecordMirror &ingress() const { return m_ingress; }

    void decide(operations::Step &step);
    QList<HealthProblem> problems() const;

private:
    bool needsEncryption() const;
    bool wasInterrupted() const;
    Task<> trySwitch();
    Task<> switchIfHarmless();

    operations::Context m_context;
    operations::Records<QByteArray> m_config;
    operations::Records<QByteArray> m_verdict; ///< see network::kUnencryptedKey
    operations::Records<QByteArray> m_ingress;
    /// A node that has just joined is soon ready. Other causes last.
    Backoff m_backoff{std::chrono::seconds(5), std::chrono::hours(6)};
    qint64 m_nextAttemptMs = 0;
    qsizetype m_nodeCount = 0;
};

} // namespace qd::upgrade
