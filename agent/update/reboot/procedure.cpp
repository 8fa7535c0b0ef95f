// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/reboot/procedure.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/cluster/control/peers.h"
#include "agent/fleet/service.h"
#include "agent/update/lock/rebooter.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/planned_work.h"
#include "shared/protocol/model/pod_move.h"

namespace qd::update {

namespace {

constexpr qint64 kRebootIdleMs = 60'000;
/// For what cannot be watched: the health of this node and of the other voters, and its pods.
constexpr qint64 kRebootPollMs = 1'000;
constexpr qint64 kMaxRebootRetryMs = 300'000;
/// After this long, a waiter that could go but does not is passed over.
constexpr qint64 kQueuePatienceMs = 60'000;
/// After this long without a quorum, the strategies that allow it reboot without the store.
constexpr qint64 kStoreOutageMs = 60'000;
/// The last check outlasts an election.
constexpr qint64 kLastCheckMs = 30'000;
constexpr qint64 kShutdownMs = 900'000;
/// After these, a wait is a health problem: for what needs an operator, and for one other node.
constexpr qint64 kBlockedSeconds = 120;
constexpr qint64 kWaitingSeconds = 3'600;
constexpr int kWorkCallMs = 3'000;
/// The error of an attempt that has given way to another operation.
const QString kYielded = QStringLiteral("reboot.yielded");

Result<void> checkBudgets(const QList<UnitMove> &moves, const QString &reason)
{
    for (const UnitMove &move : moves) {
        if (move.reason == kOnlyCopyReason ||
            (move.state == UnitMove::State::Waiting && move.reason.startsWith(reason)))
            return fail(code::conflict, "Cannot evict " + move.unit + ": " + move.reason);
    }
    return {};
}

} // namespace

Task<> RebootProcedure::run()
{
    for (;;) {
        const auto outcome = co_await step();
        if (outcome)
            continue;
        if (m_ticket || !cause().isEmpty())
            setStatus(
                m_isVerifying ? Phase::None : Phase::Pending,
                QStringLiteral("Waiting for the store: ") + outcome.error().text());
        co_await sleepFor(std::chrono::milliseconds(m_isRecovered ? kRebootPollMs : 250));
    }
}

/// Does the next thing that is due, or waits for a change. Errors are those of the store.
Task<> RebootProcedure::step()
{
    if (!m_isRecovered)
        co_return co_await recover();
    if (m_isVerifying && (m_request.isEmpty() || m_host.isInstalling))
        co_return co_await verify();
    m_rebooter.deferRelease(m_isVerifying || m_isTrial);

    if (hasBegun() && !m_isVerifying && isHeldForHost())
        co_return co_await holdForHost();

    const bool isStale = !m_ticket && m_board.facts().tickets.contains(m_self);
    if (!m_isVerifying && (hasBegun() || ((m_ticket || isStale) && !isWanted()))) {
        const auto undone = co_await standDown(isWanted());
        if (!undone || !isStale)
            co_return undone;
    }
    if (!isWanted()) {
        m_outageSinceMs = m_queuedSinceMs = m_yieldingSinceMs = std::nullopt;
        m_retryMs = 0;
        const bool isNeeded = !cause().isEmpty();
        m_progress.due = dueReboot();
        if (isNeeded && scheduleObstacle() == podObstacle())
            noteObstacle(podObstacle(), kBlockedSeconds);
        else
            clearObstacle();
        if (isNeeded || m_staged.isEmpty())
            setStatus(
                isNeeded ? Phase::Pending : Phase::None, isNeeded ? scheduleObstacle() : QString());
        else
            setStatus(
                Phase::Pending, QStringLiteral("Waiting for an operator: reboot was cancelled"));
        if (isNeeded && !podObstacle().isEmpty())
            co_return co_await pause(kRebootPollMs);
        // Windows open on the minute.
        co_return co_await pause(kRebootIdleMs - m_clock.wallUs() / 1000 % kRebootIdleMs);
    }
    m_progress.due.clear();
    m_progressRows.set(m_progress);
    QD_CO_TRY_ASSIGN(isTurn, co_await awaitTurn());
    if (!*isTurn)
        co_return {};

    const auto failure = co_await attempt(); // it returns only if the node does not reboot
    forgetAttempt();
    if (failure.has_value() || !isWanted())
        co_return {};
    if (failure.error().code == kYielded) { // awaitTurn() now waits for that operation
        if (!m_isVerifying)
            QD_CO_TRY(co_await standDown(true));
        co_return {};
    }
    noteObstacle(failure.error().text(), kBlockedSeconds);
    m_retryMs = std::clamp(m_retryMs * 2, kRebootPollMs, kMaxRebootRetryMs);
    record("reboot.postponed", failure.error().text(), m_retryMs > kRebootPollMs);
    if (!m_isVerifying)
        ignore(co_await standDown(true)); // if it fails, the next step repeats it
    setStatus(Phase::Pending, QStringLiteral("Waiting to try again: ") + failure.error().text());
    const qint64 since = m_clock.monotonicMs();
    while (isWanted() && m_clock.monotonicMs() < since + m_retryMs)
        ignore(co_await pause(since + m_retryMs - m_clock.monotonicMs()));
    co_return {};
}

/// Continues from the ticket that an earlier process has left.
Task<> RebootProcedure::recover()
{
    const auto facts = co_await m_board.read();
    if (!facts)
        co_return co_await survive(facts.error());
    m_isRecovered = true;
    if (!facts->tickets.contains(m_self))
        co_return {};
    m_ticket = facts->tickets.value(m_self);
    const bool isSameBoot = m_ticket->bootId == m_bootId;
    m_isVerifying = !isSameBoot && m_ticket->phase != Ticket::Phase::Waiting;
    // After Rebooting was stored, the shutdown may be in progress, and the slot must stay held.
    if (isSameBoot && m_ticket->phase == Ticket::Phase::Rebooting) {
        m_request = m_ticket->cause;
        const bool wasRequested = m_ticket->isRequested;
        const QString resumed = m_request;
        ignore(co_await attempt());
        forgetAttempt();
        if (!wasRequested && m_request == resumed) // the window and the rollout apply again
            m_request.clear();
    } else if (isSameBoot && m_ticket->isRequested && m_request.isEmpty()) {
        m_request = m_ticket->cause;
    } else if (!isSameBoot && !m_isVerifying) {
        ignore(co_await standDown(false)); // another reboot has made it obsolete
    }
    co_return {};
}

/// One round of the health check after a boot.
Task<> RebootProcedure::verify()
{
    if (m_ticket->phase != Ticket::Phase::Verifying)
        ignore(co_await setPhase(Ticket::Phase::Verifying)); // only for display
    // The ticket ends before the node's pods have started, so health needs this record of it.
    m_progress.last = {
        m_self, m_name, {}, m_ticket->cause, now(), m_ticket->begun, hasRestartTicket()};
    clearObstacle();
    const auto healthy = co_await health();
    if (!m_isVerifying || (!m_request.isEmpty() && !m_host.isInstalling))
        co_return {};
    if (!healthy || m_isTrial || isHeldForHost() || m_host.isInstalling) {
        const QString awaited = !healthy    ? "health: " + healthy.error().text()
                                : m_isTrial ? QStringLiteral("the end of the trial boot")
                                            : QStringLiteral("the update of the host's packages");
        setStatus(Phase::None, "Rebooted; waiting for " + awaited);
        co_return co_await pause(kRebootPollMs);
    }
    const bool hasRebooted = !hasRestartTicket();
    const auto finished = co_await standDown(false);
    if (finished) {
        m_isVerifying = false;
        m_yieldingSinceMs.reset();
        if (hasRebooted)
            record("reboot.finished", QStringLiteral("The node has rebooted and is healthy"));
    }
    co_return finished;
}

/// True if the store had the ticket as it should be. Otherwise it has been written.
Task<bool> RebootProcedure::enqueue(RebootFacts facts)
{
    if (m_isVerifying)
        co_return true;
    const Settings &settings = m_settings.current();
    const auto held = facts.heldGroup(m_self);
    const bool isNew = !m_ticket;
    Ticket ticket = m_ticket.value_or(Ticket());
    ticket.isRequested = !m_request.isEmpty();
    ticket.usesLock =
        held || ticket.isRequested || m_host.wantsTurn() || settings.strategy != Strategy::Reboot;
    ticket.group = held.value_or(settings.lockGroup);
    ticket.cause = cause();
    ticket.bootId = needsRestart() ? kRestartBootId : m_bootId;
    if (ticket == m_ticket && ticket.order > 0 && facts.tickets.contains(m_self))
        co_return true;
    m_ticket = ticket;
    if (isNew && !hasRestartTicket())
        record("reboot.queued", ticket.cause);
    const auto written = co_await setPhase(Ticket::Phase::Waiting);
    co_return written.map([] { return false; });
}

/// True if this node may begin. Otherwise it has waited for a change.
Task<bool> RebootProcedure::awaitTurn()
{
    // A slot taken now would be mistaken for that of the last boot, or for the other reboot's.
    const bool awaitsRelease = m_rebooter.isReleasePending() && !m_isVerifying && !m_isTrial;
    if (awaitsRelease || m_rebooter.isWaiting() || (m_isTrial && m_request.isEmpty())) {
        setStatus(Phase::Pending, QStringLiteral("Waiting for another reboot of this node to end"));
        ignore(co_await pause(kRebootPollMs));
        co_return false;
    }
    auto facts = co_await m_board.read();
    if (!facts) {
        const auto outage = co_await survive(facts.error());
        co_return fail(outage.error());
    }
    m_outageSinceMs.reset();
    if (!isWanted())
        co_return false;
    const auto isCurrent = co_await enqueue(*facts);
    if (!isCurrent || !*isCurrent)
        co_return isCurrent; // the next read shows all older tickets
    // Only a requested reboot gets here with such pods. Its ticket preserves the request.
    if (const QString pods = podObstacle(); !pods.isEmpty()) {
        setStatus(Phase::Pending, pods);
        noteObstacle(pods, kBlockedSeconds);
        ignore(co_await pause(2 * kRebootPollMs));
        co_return false;
    }
    Admission admission = admit(*facts, m_self, *m_ticket);
    const bool isLocked = admission.obstacle == Admission::Obstacle::Lock;
    if (!isLocked) {
        facts = co_await m_board.probeVoters(*facts);
        admission = admit(*facts, m_self, *m_ticket);
    }
    const qint64 time = m_clock.monotonicMs();
    const bool isQueued = admission.obstacle == Admission::Obstacle::Queue;
    m_queuedSinceMs = isQueued ? std::optional(m_queuedSinceMs.value_or(time)) : std::nullopt;
    if (admission.obstacle == Admission::Obstacle::None ||
        (isQueued && time - *m_queuedSinceMs > kQueuePatienceMs)) {
        QD_CO_TRY_ASSIGN(otherWork, co_await findOtherWork(*facts));
        if (otherWork->isEmpty())
            co_return isWanted();
        admission.reason = *otherWork;
    }
    setStatus(Phase::Pending, admission.reason);
    if (admission.reason != m_progress.obstacle) // the queue has moved
        clearObstacle();
    noteObstacle(admission.reason, kWaitingSeconds);
    ignore(co_await pause(isLocked ? kRebootIdleMs : 2 * kRebootPollMs));
    co_return false;
}

/// What this node waits for by the table of operations; empty if nothing, or if it has waited long
/// enough.
Task<QString> RebootProcedure::findOtherWork(RebootFacts facts)
{
    const PlannedWork own{
        .kind = needsRestart() ? PlannedWork::Kind::Upgrade : PlannedWork::Kind::Reboot,
        .nodes = {m_self}};
    const qint64 time = m_clock.monotonicMs();
    if (time - m_yieldingSinceMs.value_or(time) >= 1000 * health::rulesOf(own.kind).waitSeconds)
        co_return QString();

    const QStringList voters =
        facts.voters.contains(m_self) ? QStringList{m_self} : facts.voters.values();
    QString obstacle;
    for (const QString &voter : voters) {
        const auto reply = co_await control::callPeer(
            &m_links, voter, api::kNodeWork.name, QCborMap(), kWorkCallMs);
        auto running = reply.and_then(api::fromCbor<api::Items<PlannedWork>>);
        if (!running) {
            obstacle = health::obstacleOf(running.error());
            continue;
        }
        // After the drain, a move is its own step, and a deployment no longer needs the node.
        running->items.removeIf([this](const PlannedWork &work) {
            return m_ticket && m_ticket->phase == Ticket::Phase::Rebooting &&
                   (work.kind == PlannedWork::Kind::Move ||
                    work.kind == PlannedWork::Kind::Deployment);
        });
        obstacle = health::obstacleTo(own, running->items, now());
        break;
    }
    if (!obstacle.isEmpty())
        m_yieldingSinceMs = m_yieldingSinceMs.value_or(time);
    co_return obstacle;
}

/// Reboots without the store if the strategy allows it, and no other node's quorum needs this one.
/// Otherwise it returns `outage`.
Task<> RebootProcedure::survive(Error outage)
{
    const auto isAllowed = [this] {
        const RebootFacts known = m_board.facts();
        const bool isNeeded = !known.members.contains(m_self) ||
                              (known.voters.contains(m_self) && known.voters.size() > 1);
        return isWanted() && !needsRestart() && m_request.isEmpty() && !m_isTrial &&
               !m_isVerifying && !m_host.wantsTurn() &&
               m_settings.current().strategy != Strategy::EtcdLock &&
               (known.leaving() & known.voters).isEmpty() && !isNeeded;
    };
    const qint64 time = m_clock.monotonicMs();
    m_outageSinceMs = isAllowed() ? std::optional(m_outageSinceMs.value_or(time)) : std::nullopt;
    if (!m_outageSinceMs || time - *m_outageSinceMs < kStoreOutageMs)
        co_return fail(outage);
    ignore(co_await giveNotice());
    const auto facts = co_await m_board.read();
    if (!facts && isAllowed()) {
        record("reboot.uncoordinated", QStringLiteral("The store has no quorum"), true);
        ignore(co_await reboot());
        forgetAttempt();
    }
    m_outageSinceMs.reset();
    co_return fail(outage);
}

/// From the announcement to the reboot. Only a restart succeeds, or a drain for the host.
Task<> RebootProcedure::attempt()
{
    m_queuedSinceMs.reset();
    m_isRestarting = hasRestartTicket() && !m_isVerifying;
    auto done = co_await setPhase(std::max(m_ticket->phase, Ticket::Phase::Draining));
    if (done && m_ticket->usesLock)
        done = co_await takeSlot();
    QD_CO_TRY(done);
    auto facts = co_await confirm(0);
    QD_CO_TRY(facts);
    if (m_host.need == HostWork::Need::Drain && m_request.isEmpty())
        co_return co_await drainForHost();
    if (!m_isRestarting) {
        record("reboot.started", cause());
        QD_CO_TRY(co_await drain());
        QD_CO_TRY(co_await giveNotice());
    }
    QD_CO_TRY(co_await setPhase(Ticket::Phase::Rebooting));
    facts = co_await confirm(kLastCheckMs);
    if (facts) { // a backup that begins from now on sees the ticket, and waits
        QD_CO_TRY_ASSIGN(otherWork, co_await findOtherWork(*facts));
        if (!otherWork->isEmpty())
            co_return fail(kYielded, *otherWork);
        clearObstacle();
    }
    const QString successor = facts ? chooseSuccessor(*facts, m_self) : QString();
    if (m_store.isLeader() && !successor.isEmpty()) {
        setStatus(
            Phase::Rebooting,
            QStringLiteral("Transferring leadership to ") + facts->members.value(successor));
        auto transfer = fromCallback<QString>(
            [&](auto reply) { m_membership.transferLeadership(successor, reply); });
        const auto leader = co_await transfer;
        if (!leader) // the others then hold an election
            record("reboot.transferFailed", leader.error().text(), true);
        facts = co_await confirm(kLastCheckMs);
    }
    QD_CO_TRY(facts);
    if (m_isRestarting)
        co_return co_await restart();
    co_return co_await reboot();
}

/// Ends when the installation has begun, or is no longer wanted.
Task<> RebootProcedure::drainForHost()
{
    QD_CO_TRY(co_await drain());
    m_isDrainedForHost = m_host.need == HostWork::Need::Drain;
    setStatus(Phase::Rebooting, QStringLiteral("Drained for the host's packages"));
    while (m_host.need == HostWork::Need::Drain && m_request.isEmpty())
        ignore(co_await pause(kRebootIdleMs));
    m_isDrainedForHost = false;
    co_return {};
}

/// Keeps the slot and the cordon. A reboot that follows uses them, so nothing moves twice.
Task<> RebootProcedure::holdForHost()
{
    setStatus(Phase::Rebooting, QStringLiteral("Drained for the host's packages"));
    while (isHeldForHost())
        ignore(co_await pause(kRebootIdleMs));
    if (m_host.need == HostWork::Need::Reboot && m_host.obstacle.isEmpty()) {
        ignore(co_await attempt()); // after a failure, the next step begins again, and reports it
        forgetAttempt();
    }
    co_return {};
}

void RebootProcedure::forgetAttempt()
{
    m_isCommitted = m_isClaimLost = m_isRestarting = false;
    m_claim.reset();
}

Task<> RebootProcedure::takeSlot()
{
    RebootLock &lock = m_rebooter.lock();
    auto peek =
        fromCallback<RebootLock::State>([&](auto done) { lock.peek(m_ticket->group, done); });
    const auto state = co_await peek;
    if (state && state->semaphore.holds(m_self)) {
        m_claim = Claim{state->key, m_self, state->index};
        co_return {};
    }
    auto take = fromCallback<Claim>([&](auto done) { lock.take(m_ticket->group, m_self, done); });
    const auto claim = co_await take;
    if (!claim)
        co_return fail(claim.error().during(QStringLiteral("Cannot take the reboot lock")));
    m_claim = *claim;
    co_return {};
}

Result<void> RebootProcedure::mayContinue() const
{
    if (m_isClaimLost)
        return fail(
            code::conflict,
            QStringLiteral("This node's reboot slot was released by another client"));
    if (!isWanted() || m_isRestarting != needsRestart())
        return fail(code::cancelled, QStringLiteral("The reboot is no longer needed"));
    return {};
}

/// Checks, after the announcement, that the cluster can do without this node.
Task<RebootFacts> RebootProcedure::confirm(qint64 patienceMs)
{
    const qint64 until = m_clock.monotonicMs() + patienceMs;
    for (;;) {
        auto facts = co_await m_board.read();
        if (facts)
            facts = co_await m_board.probeVoters(*facts);
        QD_CO_TRY(mayContinue());
        const QString obstacle =
            facts ? admit(*facts, m_self, *m_ticket).reason
                  : QStringLiteral("Waiting for the store: ") + facts.error().text();
        if (obstacle.isEmpty())
            co_return facts;
        if (m_clock.monotonicMs() >= until)
            co_return fail(code::conflict, obstacle);
        setStatus(Phase::Rebooting, obstacle);
        ignore(co_await pause(kRebootPollMs));
    }
}

Task<> RebootProcedure::drain()
{
    const int timeoutSeconds = m_settings.current().drainTimeoutSeconds;
    if (!drains())
        co_return checkBudgets(m_fleet.engine().podsOn(m_self).moves, kOnlyCopyReason);
    // A drain that cannot finish would move the other workloads for nothing. Only a voter has the
    // budgets.
    QD_CO_TRY(checkBudgets(m_fleet.engine().podsOn(m_self).moves, kSpentBudgetReason));
    setStatus(Phase::Rebooting, QStringLiteral("Draining"));
    auto begin = fromCallback<FleetTask>(
        [&](auto done) { m_fleet.tasks().drainForReboot(m_self, timeoutSeconds, done); });
    const auto begun = co_await begin;
    if (!begun)
        co_return fail(begun.error().during(QStringLiteral("Cannot drain the node")));
    const qint64 until = m_clock.monotonicMs() + timeoutSeconds * qint64(1000);
    for (;;) {
        if (const QString pods = podObstacle(); !pods.isEmpty())
            co_return fail(code::conflict, pods);
        QD_CO_TRY(mayContinue());
        const FleetTask task = m_fleet.state().tasks().value(m_self);
        const auto awaited = awaitedMoves(task);
        if ((awaited && awaited->isEmpty()) || m_clock.monotonicMs() >= until) {
            QD_CO_TRY(checkBudgets(task.moves, kBudgetReason));
            const QString shortfall = drainShortfall(task);
            if (!shortfall.isEmpty())
                record("reboot.drainIncomplete", QStringLiteral("Drain: ") + shortfall, true);
            co_return {};
        }
        if (const auto allowed = checkBudgets(task.moves, kSpentBudgetReason); !allowed)
            setStatus(Phase::Rebooting, QStringLiteral("Draining: ") + allowed.error().message);
        else if (awaited)
            setStatus(
                Phase::Rebooting, QStringLiteral("Draining: waiting for ") + awaited->first());
        ignore(co_await pause(until - m_clock.monotonicMs()));
    }
}

Task<> RebootProcedure::giveNotice()
{
    const int seconds = m_settings.current().noticeSeconds;
    if (m_request.isEmpty() && m_files.broadcast(seconds, now())) {
        const qint64 until = m_clock.monotonicMs() + seconds * qint64(1000);
        setStatus(
            Phase::Rebooting, QStringLiteral("Users are logged in; waiting until ") +
                                  now().addSecs(seconds).toString(QStringLiteral("HH:mm:ss t")));
        while (m_request.isEmpty() && mayContinue() && m_clock.monotonicMs() < until)
            ignore(co_await pause(until - m_clock.monotonicMs()));
    }
    co_return mayContinue();
}

Task<> RebootProcedure::reboot()
{
    m_isCommitted = true;
    setStatus(Phase::Rebooting, QStringLiteral("Rebooting"));
    record("reboot.rebooting", cause());
    auto start = fromCallback<void>([this](auto done) {
        if (m_claim)
            m_rebooter.rebootHolding(*m_claim, done);
        else
            m_rebooter.rebootWithoutLock(done);
    });
    const auto started = co_await start;
    // The unit engine may have ended before it could respond.
    if (!started && started.error().code == code::conflict)
        co_return started;
    co_await sleepFor(std::chrono::milliseconds(started ? kShutdownMs : kLastCheckMs));
    QD_CO_TRY(started);
    co_return fail(code::deadline, QStringLiteral("The machine did not shut down"));
}

/// Gives the package engine its turn. The slot then stays held as it does after a boot.
Task<> RebootProcedure::restart()
{
    m_isCommitted = true;
    setStatus(Phase::Rebooting, QStringLiteral("Installing the packages"));
    while (m_hasPackages)
        ignore(co_await pause(kRebootIdleMs));
    m_isVerifying = m_isTrial;
    co_return {};
}

Task<> RebootProcedure::setPhase(Ticket::Phase phase)
{
    Ticket ticket = *m_ticket;
    if (ticket.phase != phase || !ticket.since.isValid())
        ticket.since = now();
    if (phase == Ticket::Phase::Waiting || ticket.phase == Ticket::Phase::Waiting)
        ticket.begun = phase == Ticket::Phase::Waiting ? QDateTime() : now();
    ticket.phase = phase;
    if (phase != Ticket::Phase::Waiting)
        m_ticket = ticket; // a write that fails may still have happened
    QD_CO_TRY_ASSIGN(index, co_await m_board.writeTicket(m_self, ticket));
    ticket.order = ticket.order > 0 ? ticket.order : *index;
    m_ticket = ticket;
    co_return {};
}

/// Returns the cordon and the slot. The ticket changes last, so that a crash repeats the rest.
Task<> RebootProcedure::standDown(bool keepsPlace)
{
    QD_CO_TRY_ASSIGN(facts, co_await m_board.read());
    if (!m_ticket && !facts->tickets.contains(m_self))
        co_return {};
    m_ticket = m_ticket.value_or(facts->tickets.value(m_self));
    if (hasBegun()) {
        auto uncordon = fromCallback<FleetTask>([this](auto done) {
            m_fleet.tasks().uncordonAfterReboot(m_self, m_ticket->bootId != m_bootId, done);
        });
        const auto task = co_await uncordon;
        QD_CO_TRY(task);
    }
    // `locksmithctl reboot` takes the slot before it makes the request.
    const bool ownsSlot = hasBegun() || (m_ticket->isRequested && m_ticket->bootId == m_bootId);
    Result<void> done;
    if (ownsSlot && facts->locks.value(m_ticket->group).semaphore.holds(m_self))
        done = co_await m_board.releaseSlot(m_ticket->group, m_self);
    if (done && keepsPlace)
        co_return co_await setPhase(Ticket::Phase::Waiting);
    if (done)
        done = co_await m_board.deleteTicket(m_self);
    if (done)
        m_ticket.reset();
    co_return done;
}

} // namespace qd::update
