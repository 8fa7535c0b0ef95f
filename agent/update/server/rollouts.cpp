// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/rollouts.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/update/server/engine/views.h"

namespace qd::update::server {
namespace {

constexpr qint64 kExternalRefreshMs = 12 * 3600'000; ///< of an instance record's TTL
constexpr int kHeldPollSeconds = 300;

bool holdsGrant(const Ledger &ledger, const QString &machineId)
{
    return findBy(ledger.grants, &Grant::machineId, machineId) != nullptr;
}

bool isMember(const control::NodeLookup &nodes, const QString &machineId)
{
    const QList<control::Member> members = nodes.members();
    return findBy(members, &control::Member::nodeId, machineId) != nullptr;
}

} // namespace

Rollouts::Rollouts(const control::FeatureContext &context, StoredState &stored)
    : m_stored(stored)
    , m_nodes(context)
    , m_clock(context.clock)
    , m_events(context.events)
{
}

Result<void> Rollouts::spendWrite(Origin origin, bool hasGrant)
{
    if (origin == Origin::Member)
        return {};
    const qint64 now = m_clock.monotonicMs();
    const qint64 debtMs = std::max<qint64>(m_debtUntilMs - now, 0);
    if (debtMs >= kExternalWriteBurst * (hasGrant ? 1000 : 500))
        return fail(code::limit, "The update server is busy");
    m_debtUntilMs = now + debtMs + 1000;
    return {};
}

/// Does not call `edit` if the group does not exist.
Task<> Rollouts::editLedger(Origin origin, QString group, LedgerEdit edit)
{
    const QString name = std::move(group);
    const LedgerEdit change = std::move(edit);
    QList<ClusterEvent> events;
    auto write = m_stored.edit(ledgerKey(origin, name), [&]() -> Result<StoredState::Change> {
        events.clear();
        const auto *record = findBy(m_stored.catalog().groups, &GroupRecord::name, name);
        if (!record)
            return std::nullopt;
        const Ledger before =
            currentLedger(*record, m_stored.state().of(origin).ledgers.value(name));
        if (before.rollout != record->rollout)
            return fail(code::conflict, "The group's version has just changed; try again");
        Ledger after = before;
        return change(*record, after).map([&] {
            events = eventsBetween(before, after, name, origin);
            return after == before ? StoredState::Change() : encodeRecord(after);
        });
    });
    QD_CO_TRY(co_await write);
    for (const ClusterEvent &event : std::as_const(events))
        m_events.record(event);
    co_return {};
}

Task<> Rollouts::recordInstance(const Inquiry *inquiry)
{
    const omaha::Request &request = inquiry->request;
    const bool isExternal = inquiry->origin == Origin::External;
    const QString key = instanceKey(inquiry->origin, request.machineId);
    if (!isExternal) {
        QD_CO_TRY(co_await m_stored.refresh(key));
    }
    const Population &population = m_stored.state().of(inquiry->origin);
    const Instance known = population.instances.value(request.machineId);
    Instance next{
        request.machineId,
        inquiry->name,
        request.track,
        request.board,
        request.version,
        request.skippedVersions,
        known.version == request.version ? known.previousVersion : known.version,
        known.seenMs};
    if (next == known && (!isExternal || nowMs() - known.seenMs < kExternalRefreshMs))
        co_return {};
    if (isExternal && known.machineId.isEmpty() &&
        population.instances.size() >= kMaxExternalInstances)
        co_return fail(code::limit, "The update server already serves 1,000 external machines");
    const bool hasGrant = holdsGrant(population.ledgers.value(request.track), request.machineId);
    QD_CO_TRY(spendWrite(inquiry->origin, hasGrant));
    next.seenMs = nowMs();
    const qint64 ttl = isExternal ? kExternalTtlSeconds : 0;
    const auto written = co_await m_stored.swap(key, encodeRecord(next), ttl);
    // If another request of this machine was faster, its record is as good.
    co_return written || !shouldRetrySwap(written.error()) ? written : Result<void>();
}

Task<> Rollouts::leaveOtherGroups(const Inquiry *inquiry)
{
    const omaha::Request &request = inquiry->request;
    const LedgerEdit leave = [&](const GroupRecord &, Ledger &ledger) {
        forgetMachine(ledger, request.machineId);
        return spendWrite(inquiry->origin, true);
    };
    const QMap<QString, Ledger> ledgers = m_stored.state().of(inquiry->origin).ledgers;
    for (auto it = ledgers.begin(); it != ledgers.end(); ++it) {
        if (it.key() != request.track && holdsGrant(*it, request.machineId))
            ignore(co_await editLedger(inquiry->origin, it.key(), leave));
    }
    co_return {};
}

Task<omaha::Response> Rollouts::exchange(Inquiry inquiry)
{
    const Inquiry asked = std::move(inquiry);
    const omaha::Request &request = asked.request;
    const bool isExternal = asked.origin == Origin::External;
    QD_CO_TRY(co_await m_stored.refresh(kCatalogKey));
    omaha::Response response = refusal(request, "Unknown update group \"" + request.track + '"');
    response.isFault = request.hasUpdateCheck;
    const bool hasGroup =
        findBy(m_stored.catalog().groups, &GroupRecord::name, request.track) != nullptr;
    if (!isInUse(m_stored.catalog()))
        co_return refusal(request, "No release has been published");
    if (isExternal && !hasGroup)
        co_return response;
    const LedgerEdit respond = [&](const GroupRecord &group, Ledger &ledger) {
        const Ledger before = ledger;
        response = decide(m_stored.catalog(), group, ledger, asked, nowMs());
        return ledger == before ? Result<void>()
                                : spendWrite(asked.origin, holdsGrant(before, request.machineId));
    };
    auto done = co_await recordInstance(&asked);
    if (done)
        done = co_await leaveOtherGroups(&asked);
    if (done && hasGroup)
        done = co_await editLedger(asked.origin, request.track, respond);
    const bool isBusy = !done && done.error().code == code::limit && request.hasUpdateCheck;
    if (!done && !isBusy)
        co_return fail(done.error());
    if (isBusy)
        response = refusal(request, done.error().text());
    if (isExternal && (isBusy || !response.heldVersion.isEmpty()))
        response.pollIntervalSeconds = kHeldPollSeconds;
    co_return response;
}

Task<> Rollouts::resume(QString group)
{
    const QString name = std::move(group);
    const LedgerEdit lift = [](const GroupRecord &, Ledger &ledger) {
        resumeRollout(ledger);
        return Result<void>();
    };
    QD_CO_TRY(co_await editLedger(Origin::Member, name, lift));
    co_return co_await editLedger(Origin::External, name, lift);
}

Task<> Rollouts::cancel(QString group)
{
    const QString name = std::move(group);
    const LedgerEdit check = [this](const GroupRecord &record, Ledger &ledger) -> Result<void> {
        const UpdateGroup row = groupRow(m_stored.state(), record, nowMs());
        const bool isOver =
            row.state == UpdateGroup::State::Complete && row.updated == row.instances;
        if (record.targetVersion.isEmpty() || isOver)
            return fail(code::conflict, "The group " + record.name + " has no rollout to cancel");
        cancelRollout(ledger);
        return {};
    };
    const LedgerEdit stop = [](const GroupRecord &, Ledger &ledger) {
        cancelRollout(ledger);
        return Result<void>();
    };
    QD_CO_TRY(co_await editLedger(Origin::Member, name, check));
    co_return co_await editLedger(Origin::External, name, stop);
}

void Rollouts::settle(const GroupRecord &group, Ledger &ledger, Origin origin) const
{
    const State &state = m_stored.state();
    for (const Grant &grant : ledger.grants + ledger.failures) {
        // A recent external grant may have reached this node before its instance record.
        const bool isGone = origin == Origin::Member
                                ? !isMember(m_nodes, grant.machineId)
                                : !state.external.instances.contains(grant.machineId) &&
                                      nowMs() - grant.timeMs > kExternalRefreshMs;
        if (isGone)
            forgetMachine(ledger, grant.machineId);
    }
    expireGrants(group, ledger, nowMs());
    if (ledger.succeeded > 0 && !ledger.isComplete)
        ledger.isComplete =
            rolloutOf(state, group, origin, nowMs()).state == UpdateGroup::State::Complete;
}

Task<> Rollouts::deleteIf(QString key, std::function<bool()> isObsolete)
{
    return m_stored.edit(std::move(key), [isObsolete = std::move(isObsolete)] {
        return Result<StoredState::Change>(isObsolete() ? QByteArray() : StoredState::Change());
    });
}

Task<> Rollouts::maintain()
{
    // This copy finds the work; each change is decided again on what a quorum has.
    const State state = m_stored.state();
    for (int i = 0; i < 2; ++i) {
        const Origin origin = i == 0 ? Origin::Member : Origin::External;
        const LedgerEdit update = [this, origin](const GroupRecord &group, Ledger &ledger) {
            settle(group, ledger, origin);
            return Result<void>();
        };
        const QMap<QString, Ledger> &ledgers = state.of(origin).ledgers;
        for (auto it = ledgers.begin(); it != ledgers.end(); ++it) {
            const std::function<bool()> isRemoved = [this, name = it.key()] {
                return !findBy(m_stored.catalog().groups, &GroupRecord::name, name);
            };
            const auto *group = findBy(state.catalog.groups, &GroupRecord::name, it.key());
            Ledger settled = *it;
            if (group && group->rollout == it->rollout)
                settle(*group, settled, origin);
            if (!group)
                ignore(co_await deleteIf(ledgerKey(origin, it.key()), isRemoved));
            else if (settled != *it)
                ignore(co_await editLedger(origin, it.key(), update));
        }
    }
    for (const Instance &instance : state.members.instances) {
        const std::function<bool()> hasLeft = [this, id = instance.machineId] {
            return !isMember(m_nodes, id);
        };
        if (hasLeft())
            ignore(co_await deleteIf(instanceKey(Origin::Member, instance.machineId), hasLeft));
    }
    // Without a refresh: a node whose mirror lags behind the last sample loses the swap.
    const History history = sampled(m_stored.state(), nowMs());
    if (history == m_stored.state().history)
        co_return {};
    co_return co_await m_stored.swap(kHistoryKey, encodeRecord(history));
}

} // namespace qd::update::server
