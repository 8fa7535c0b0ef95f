// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/pod_tokens.h"
#include "shared/async/backoff.h"

#include <map>

namespace qd::kube::kubelet {

using Tokens = QMap<TokenSpec, QByteArray>;

/// The tokens of one pod, and when each is to be requested. Times are monotonic.
class TokenSchedule {
public:
    static constexpr qint64 kMaxAgeMs = 86'400'000;
    static constexpr std::chrono::seconds kFirstRetryDelay{1};
    static constexpr std::chrono::seconds kMaxRetryDelay{60};
    /// The voters install a new CA at slightly different times.
    static constexpr qint64 kKeyChangeMs = 60'000;

    /// All tokens are due at first.
    explicit TokenSchedule(const QJsonObject &pod);

    /// The last token of each kind that has been issued.
    const Tokens &tokens() const { return m_tokens; }
    /// `withMissing` adds those that have never been issued, even during their back-off.
    QList<TokenSpec> due(qint64 nowMs, bool withMissing) const;
    /// Empty if the pod has no tokens.
    std::optional<qint64> nextDueMs() const;

    /// A new token is due after 80 % of its lifetime or kMaxAgeMs. A failure keeps the old one.
    void complete(const TokenSpec &spec, const Result<QByteArray> &token, qint64 nowMs);
    void renewBy(qint64 atMs);
    /// The signing key has been replaced: renews now, and again after kKeyChangeMs.
    void noteKeyChange(qint64 nowMs);

private:
    struct Renewal {
        qint64 atMs = 0;
        Backoff retry{kFirstRetryDelay, kMaxRetryDelay};
    };

    std::map<TokenSpec, Renewal> m_renewals;
    Tokens m_tokens;
    qint64 m_keySettledMs = 0;
};

} // namespace qd::kube::kubelet
