// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/token_schedule.h"

namespace qd::kube::kubelet {

TokenSchedule::TokenSchedule(const QJsonObject &pod)
{
    for (const TokenSpec &spec : tokenSpecsOf(pod))
        m_renewals.try_emplace(spec);
}

QList<TokenSpec> TokenSchedule::due(qint64 nowMs, bool withMissing) const
{
    QList<TokenSpec> specs;
    for (const auto &[spec, renewal] : m_renewals) {
        if (renewal.atMs <= nowMs || (withMissing && !m_tokens.contains(spec)))
            specs.append(spec);
    }
    return specs;
}

std::optional<qint64> TokenSchedule::nextDueMs() const
{
    std::optional<qint64> next;
    for (const auto &[spec, renewal] : m_renewals)
        next = std::min(next.value_or(renewal.atMs), renewal.atMs);
    return next;
}

void TokenSchedule::complete(const TokenSpec &spec, const Result<QByteArray> &token, qint64 nowMs)
{
    constexpr qint64 kUsedMsPerSecond = 800;
    Renewal &renewal = m_renewals[spec];
    if (!token) {
        renewal.atMs = nowMs + renewal.retry.next().count();
        return;
    }
    m_tokens.insert(spec, *token);
    renewal.retry.reset();
    renewal.atMs = nowMs < m_keySettledMs
                       ? m_keySettledMs
                       : nowMs + std::min(spec.seconds * kUsedMsPerSecond, kMaxAgeMs);
}

void TokenSchedule::renewBy(qint64 atMs)
{
    for (auto &[spec, renewal] : m_renewals)
        renewal.atMs = std::min(renewal.atMs, atMs);
}

void TokenSchedule::noteKeyChange(qint64 nowMs)
{
    m_keySettledMs = nowMs + kKeyChangeMs;
    renewBy(nowMs);
}

} // namespace qd::kube::kubelet
