// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::upgrade {

/// Encrypts a pod network that crosses a public network on vxlan. It makes one attempt, and only if
/// that can hurt nothing. Otherwise health reports why not, until an admin chooses a back end.
class PodNetwork {
public:
    /// A switch of the back end waits for every node.
    static constexpr int kDeadlineMs = 180'000;

    explicit PodNetwork(const operations::Context &context);

    const operations::RecordMirror &config() const { return m_config; }
    const operations::RecordMirror &verdict() const { return m_verdict; }

    bool awaitsSwitch() const;
    Task<> trySwitch();
    QList<HealthProblem> problems() const;

private:
    bool isExposed() const;
    Task<> switchIfHarmless();

    operations::Context m_context;
    operations::Records<QByteArray> m_config;
    operations::Records<QByteArray> m_verdict; ///< see network::kUnencryptedKey
};

} // namespace qd::upgrade
