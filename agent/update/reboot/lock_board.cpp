// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/reboot/lock_board.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/cluster/control/node_links.h"
#include "agent/fleet/service.h"
#include "agent/store/client/operations.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/membership.h"
#include "shared/protocol/api/methods/reboots.h"

namespace qd::update {

namespace {

constexpr int kVoterProbeMs = 5'000;
constexpr qint64 kMaxVoterLag = 1'000; ///< log entries
constexpr int kBoardRefreshMs = 2'000;

bool isHealthyVoter(const Result<QCborMap> &response, quint64 raftIndex)
{
    const auto status = response.and_then(codec::fromCbor<RaftStatus>);
    return status && !status->leader.isEmpty() &&
           status->lastIndex + kMaxVoterLag >= qint64(raftIndex) &&
           std::none_of(status->alarms.begin(), status->alarms.end(), [&](const Alarm &alarm) {
               return alarm.member == status->raftId;
           });
}

} // namespace

LockBoard::LockBoard(
    const control::FeatureContext &context, RebootLock &lock, fleet::Service &fleet,
    const control::Membership &membership)
    : m_store(context.store)
    , m_links(context.links)
    , m_events(context.events)
    , m_lock(lock)
    , m_fleet(fleet)
    , m_membership(membership)
    , m_self(context.machineId)
    , m_locks(m_store, kLockFolder, mirrorHandlers())
    , m_tickets(m_store, kTicketDirectory, mirrorHandlers())
{
    rpc::serve(context.methods, api::kRebootQueues, m_queues);
    rpc::serve(context.methods, api::kRebootLockQueues, [this](const auto &call) {
        refresh();
        m_queues.flush();
        call.reply(rpc::listingOf(m_queues));
    });
    m_locks.start();
    m_tickets.start();
}

store::KeyMirror::Handlers LockBoard::mirrorHandlers()
{
    const auto put = [this](const store::Node &node) {
        if (!node.dir)
            m_mirrored.add(node);
    };
    const auto announce = [this] {
        m_refresh.start(0);
        Q_EMIT changed();
    };
    return {put, [this](const QString &key) { m_mirrored.remove(key); }, announce};
}

RebootFacts LockBoard::withMembers(RebootFacts facts) const
{
    for (const control::Member &member : m_membership.expectedMembers()) {
        const QString &id = member.nodeId;
        facts.members.insert(id, member.name.isEmpty() ? id : member.name);
        if (!member.learner && !member.worker)
            facts.voters.insert(id);
        if (!m_fleet.state().machines().contains(id))
            facts.absent.insert(id);
    }
    return facts;
}

Task<RebootFacts> LockBoard::read()
{
    RebootFacts facts;
    const QStringList keys{kTicketDirectory, kLockFolder};
    for (const QString &key : keys) {
        const auto event = co_await store::quorumList(m_store, key);
        if (!isOkOrKeyNotFound(event))
            co_return fail(event.error());
        if (event) {
            facts.add(event->node);
            m_raftIndex = event->raftIndex;
        }
    }
    co_return withMembers(facts);
}

Task<RebootFacts> LockBoard::probeVoters(RebootFacts facts)
{
    QSet<QString> others = facts.voters;
    others.remove(m_self);
    if (others.isEmpty())
        co_return facts;
    const auto pending = std::make_shared<qsizetype>(others.size());
    const auto unhealthy = std::make_shared<QSet<QString>>();
    auto probes = fromCallback<void>([&](const auto &done) {
        for (const QString &voter : std::as_const(others)) {
            const auto take = [=, index = m_raftIndex](const Result<QCborMap> &response) {
                if (!isHealthyVoter(response, index))
                    unhealthy->insert(voter);
                if (--*pending == 0)
                    done(Result<void>());
            };
            m_links.call(voter, QLatin1String(api::kRaftLocal.name), {}, kVoterProbeMs, take);
        }
    });
    ignore(co_await probes);
    facts.unhealthy = *unhealthy;
    co_return facts;
}

Task<quint64> LockBoard::writeTicket(QString machine, Ticket ticket)
{
    const auto request = store::putRequest(kTicketDirectory + u'/' + machine, encodeTicket(ticket));
    QD_CO_TRY_ASSIGN(event, co_await store::write(m_store, request));
    co_return event->node.modifiedIndex;
}

Task<> LockBoard::deleteTicket(QString machine)
{
    const auto request = store::deleteRequest(kTicketDirectory + u'/' + machine);
    const auto event = co_await store::write(m_store, request);
    if (!isOkOrKeyNotFound(event))
        co_return fail(event.error());
    co_return {};
}

Task<> LockBoard::releaseSlot(QString group, QString machine)
{
    auto release =
        fromCallback<RebootLock::State>([&](auto done) { m_lock.release(group, machine, done); });
    const auto state = co_await release;
    if (!state && state.error().code != code::notFound && state.error().code != code::corrupt)
        co_return fail(state.error());
    co_return {};
}

/// Membership has no signal, so this repeats while a member holds a slot or has a ticket.
void LockBoard::refresh()
{
    const RebootFacts now = facts();
    m_queues.assign(rebootQueues(now));
    QMap<QString, QString> known;
    for (const QString &machine : now.leaving().values() + now.tickets.keys()) {
        // Only members write tickets. Any machine may hold a slot.
        if (now.members.contains(machine) || now.tickets.contains(machine) ||
            m_knownMembers.contains(machine))
            known[machine] = now.members.value(machine, m_knownMembers.value(machine, machine));
    }
    m_knownMembers = known;
    for (auto machine = known.keyBegin(); machine != known.keyEnd(); ++machine) {
        if (!now.members.contains(*machine) && m_fleet.engine().isLeader() &&
            !m_eviction.isRunning())
            m_eviction = evict(*machine).spawn(this, ignore);
    }
    if (!known.isEmpty())
        m_refresh.start(kBoardRefreshMs);
}

Task<> LockBoard::evict(QString machine)
{
    const QString name = m_knownMembers.value(machine);
    const auto now = co_await read();
    if (!now || now->members.contains(machine))
        co_return {};
    const auto group = now->heldGroup(machine);
    if (!group)
        co_return co_await deleteTicket(machine); // last: it proves the former membership
    const auto released = co_await releaseSlot(*group, machine);
    if (released) {
        ClusterEvent event;
        event.kind = QStringLiteral("reboot.lockFreed");
        event.subject = event.node = name;
        event.message = QStringLiteral("Freed the reboot lock of the removed node ") + name;
        m_events.record(event);
    }
    co_return released;
}

} // namespace qd::update
