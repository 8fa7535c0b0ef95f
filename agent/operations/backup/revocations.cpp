// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/revocations.h"

#include "shared/protocol/api/methods/automations.h"

namespace qd::backup {
namespace {

QStringList withoutAny(QStringList all, const QStringList &unwanted)
{
    const QSet<QString> set(unwanted.begin(), unwanted.end());
    all.removeIf([&set](const QString &each) { return set.contains(each); });
    return all;
}

} // namespace

Revocations::Revocations(const Job &job)
    : m_job(job)
    , m_controller(
          job.context.runtime, {.name = "revocations at the backup target",
                                .records = job.catalog.records() +
                                           QList<const operations::RecordMirror *>{
                                               &m_noted, &m_keys, &m_workerTokens, &m_accounts},
                                .backoff = {std::chrono::seconds(2), std::chrono::seconds(60)},
                                .step = std::bind_front(&Revocations::decide, this)})
{
}

void Revocations::decide(operations::Step &step)
{
    // Nothing can be restored until a backup has begun. So a rehearsal leaves the target alone.
    const State state = m_job.catalog.state().value_or(State());
    const auto isOwn = [&state](const StoredRow &row) {
        return row.manifest.series == state.series;
    };
    if (state.target.isEmpty() ||
        (state.attemptMs == 0 && std::ranges::none_of(m_job.catalog.rows(), isOwn)))
        return;

    Noted next{state.target, {}, {}};
    for (const auto &[key, value] : m_keys.all().asKeyValueRange()) {
        // An automation's key never leaves the cluster, and a restored automation needs it.
        const auto record = access::decodeKeyRecord(value);
        if (record && record->revoked && !record->name.startsWith(automations::kIdentityPrefix))
            next.revokedKeys += m_keys.keyOf(key);
    }
    for (const auto *records : {&m_workerTokens, &m_accounts}) {
        for (const auto &[name, value] : records->all().asKeyValueRange())
            next.grants += access::grantOf(records->keyOf(name), value).id;
    }

    Noted noted = m_noted.get().value_or(Noted());
    if (std::exchange(noted.target, next.target) != next.target)
        noted.revokedKeys.clear();
    if (noted == next)
        return;
    const QStringList ended =
        withoutAny(next.revokedKeys, noted.revokedKeys) + withoutAny(noted.grants, next.grants);
    step.act("copy", copy(ended, next, m_noted.indexOf()));
}

/// It does not take the cluster's lock, because a backup may hold that for hours.
Task<> Revocations::copy(QStringList ended, Noted next, quint64 index)
{
    if (!ended.isEmpty()) {
        QD_CO_TRY_ASSIGN(state, m_job.catalog.state());
        QD_CO_TRY_ASSIGN(target, co_await m_job.catalog.target());
        if (target->target != next.target) // they are stored one after the other
            co_return fail(code::conflict, "The backup target is being changed");
        const Repository repository = m_job.repositoryAt(*target);
        QD_CO_TRY(co_await repository.addRevocations(ended, state->series));
    }
    co_return co_await m_noted.put(QString(), next, index);
}

} // namespace qd::backup
