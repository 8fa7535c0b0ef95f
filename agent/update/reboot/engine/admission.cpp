// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/reboot/engine/admission.h"

#include <algorithm>

namespace qd::update {

namespace {

using Obstacle = Admission::Obstacle;
using TicketPhase = Ticket::Phase;

constexpr qsizetype kMaxNamesInReason = 5;

QString shortList(QStringList names)
{
    names.sort();
    const qsizetype more = names.size() - kMaxNamesInReason;
    const QString listed = names.mid(0, kMaxNamesInReason).join(QLatin1String(", "));
    return more > 0 ? QStringLiteral("%1 and %2 more").arg(listed, QString::number(more)) : listed;
}

template <class Machines>
QString machineNames(const RebootFacts &facts, const Machines &machines)
{
    QStringList names;
    for (const QString &machine : machines)
        names.append(facts.members.value(machine, machine));
    return shortList(names);
}

/// With one or two voters, no reboot keeps the quorum. Then one may be down at a time.
qsizetype spareVoters(const RebootFacts &facts)
{
    return std::max<qsizetype>(1, (facts.voters.size() - 1) / 2);
}

bool quorumNeeds(const RebootFacts &facts, const QString &machine, const QSet<QString> &down)
{
    const qsizetype others = (facts.voters & down).size() - (down.contains(machine) ? 1 : 0);
    return facts.voters.contains(machine) && others >= spareVoters(facts);
}

QStringList queueOf(const RebootFacts &facts)
{
    QStringList queue = facts.tickets.keys();
    std::stable_sort(queue.begin(), queue.end(), [&facts](const QString &a, const QString &b) {
        return facts.tickets.constFind(a)->order < facts.tickets.constFind(b)->order;
    });
    return queue;
}

/// Lets every older waiter go that can. The last of them, if `self` cannot go as well.
QString predecessor(
    const RebootFacts &facts, const QString &self, const Ticket &own, const QSet<QString> &leaving)
{
    QSet<QString> down = leaving + facts.unhealthy;
    QMap<QString, qint64> taken;
    const auto tryAdmit = [&](const QString &machine, const Ticket &ticket) {
        const Semaphore lock = facts.locks.value(ticket.group).semaphore;
        const bool needsSlot = ticket.usesLock && !lock.holds(machine);
        if ((needsSlot && lock.free <= taken[ticket.group]) || quorumNeeds(facts, machine, down))
            return false;
        taken[ticket.group] += needsSlot ? 1 : 0;
        down.insert(machine);
        return true;
    };
    QString last;
    for (const QString &machine : queueOf(facts)) {
        const Ticket ticket = facts.tickets.value(machine);
        const bool isWaiter = ticket.phase <= TicketPhase::Draining && !leaving.contains(machine);
        const bool isAlive = facts.members.contains(machine) && !facts.absent.contains(machine);
        if (ticket.order < own.order && isWaiter && isAlive && tryAdmit(machine, ticket))
            last = machine;
    }
    return tryAdmit(self, own) ? QString() : last;
}

RebootTicket ticketRow(const RebootFacts &facts, const QString &machine)
{
    RebootTicket row;
    row.node = machine;
    row.nodeName = facts.members.value(machine);
    if (const auto ticket = facts.tickets.constFind(machine); ticket != facts.tickets.cend()) {
        row.phase = ticketPhaseName(ticket->phase);
        row.reason = ticket->cause;
        row.since = ticket->since;
        row.begun = ticket->begun;
        row.restartsAgent = ticket->bootId == kRestartBootId;
    }
    return row;
}

QStringList movesIn(const FleetTask &drain, const QList<UnitMove::State> &states)
{
    QStringList units;
    for (const UnitMove &move : drain.moves) {
        if (states.contains(move.state))
            units.append(move.unit);
    }
    return units;
}

} // namespace

void RebootFacts::add(const store::Node &node)
{
    for (const store::Node &child : node.children)
        add(child);
    if (node.dir)
        return;
    remove(node.key);
    if (const auto group = groupOf(node.key)) {
        const auto semaphore = parseSemaphore(node.value);
        locks[*group] = semaphore ? LockEntry{*semaphore, node.modifiedIndex}
                                  : LockEntry{{0, 0, {}}, 0, semaphore.error().text()};
    } else if (node.key.section(u'/', 0, -2) == kTicketDirectory) {
        if (const auto ticket = decodeTicket(node.value, node.modifiedIndex))
            tickets[node.key.section(u'/', -1)] = *ticket;
    }
}

void RebootFacts::remove(const QString &key)
{
    const auto isBelow = [&key](const QString &path) {
        return path == key || path.startsWith(key + u'/');
    };
    tickets.removeIf([&](const decltype(tickets)::iterator &ticket) {
        return isBelow(kTicketDirectory + u'/' + ticket.key());
    });
    locks.removeIf(
        [&](const decltype(locks)::iterator &lock) { return isBelow(semaphoreKey(lock.key())); });
}

std::optional<QString> RebootFacts::heldGroup(const QString &machine) const
{
    for (auto lock = locks.cbegin(); lock != locks.cend(); ++lock) {
        if (lock->semaphore.holds(machine))
            return lock.key();
    }
    return std::nullopt;
}

QSet<QString> RebootFacts::leaving() const
{
    QSet<QString> machines;
    for (const LockEntry &lock : locks) {
        for (const QString &holder : lock.semaphore.holders.value_or(QStringList()))
            machines.insert(holder);
    }
    for (auto ticket = tickets.cbegin(); ticket != tickets.cend(); ++ticket) {
        // `locksmithctl reboot` takes a slot first. Such holders must not wait for each other.
        if (ticket->phase == TicketPhase::Waiting)
            machines.remove(ticket.key());
        else if (ticket->phase == TicketPhase::Rebooting || !ticket->usesLock)
            machines.insert(ticket.key());
    }
    return machines;
}

Admission admit(const RebootFacts &facts, const QString &self, const Ticket &ticket)
{
    const LockEntry lock = facts.locks.value(ticket.group);
    if (ticket.usesLock && lock.semaphore.free <= 0 && !lock.semaphore.holds(self)) {
        const QString holders = machineNames(facts, lock.semaphore.holders.value_or(QStringList()));
        const QString why = !lock.error.isEmpty() ? lock.error
                            : holders.isEmpty()   ? QStringLiteral("it has no free slot")
                                                  : QStringLiteral("held by ") + holders;
        return {Obstacle::Lock, QStringLiteral("Waiting for the reboot lock: ") + why};
    }
    const QSet<QString> leaving = facts.leaving();
    QSet<QString> down = (leaving + facts.unhealthy) & facts.voters;
    down.remove(self);
    if (quorumNeeds(facts, self, down))
        return {
            Obstacle::Quorum, QStringLiteral("Waiting for %1: the quorum needs this node")
                                  .arg(machineNames(facts, down))};
    const QString ahead = ticket.phase == TicketPhase::Waiting
                              ? predecessor(facts, self, ticket, leaving)
                              : QString();
    if (ahead.isEmpty())
        return {};
    return {Obstacle::Queue, QStringLiteral("Queued behind ") + facts.members.value(ahead)};
}

QString chooseSuccessor(const RebootFacts &facts, const QString &self)
{
    QStringList candidates = (facts.voters - facts.unhealthy - facts.leaving()).values();
    candidates.removeAll(self);
    const auto rank = [&facts](const QString &machine) { // the one that reboots last, or not at all
        const auto ticket = facts.tickets.constFind(machine);
        return std::pair(ticket == facts.tickets.cend() ? ~quint64(0) : ticket->order, machine);
    };
    const auto best = std::max_element(
        candidates.cbegin(), candidates.cend(),
        [&rank](const QString &a, const QString &b) { return rank(a) < rank(b); });
    return best == candidates.cend() ? QString() : *best;
}

QList<RebootQueue> rebootQueues(const RebootFacts &facts)
{
    QMap<QString, LockEntry> locks = facts.locks;
    locks[QString()];
    for (const Ticket &ticket : facts.tickets)
        locks[ticket.group];
    const QStringList queue = queueOf(facts);
    QList<RebootQueue> rows;
    for (auto lock = locks.cbegin(); lock != locks.cend(); ++lock) {
        const Semaphore &semaphore = lock->semaphore;
        RebootQueue row{semaphoreKey(lock.key()), lock.key(), semaphore.max, semaphore.free};
        for (const QString &holder : semaphore.holders.value_or(QStringList()))
            row.holders.append(ticketRow(facts, holder));
        for (const QString &machine : queue) {
            if (facts.tickets.value(machine).group == lock.key() && !semaphore.holds(machine))
                row.waiting.append(ticketRow(facts, machine));
        }
        row.warning = lock->error;
        if (semaphore.max > spareVoters(facts) && facts.voters.size() > spareVoters(facts))
            row.warning = QStringLiteral("The maximum of %1 could cost the quorum. Coordinated "
                                         "reboots take down at most %2 of the %3 voters at once.")
                              .arg(semaphore.max)
                              .arg(spareVoters(facts))
                              .arg(facts.voters.size());
        rows.append(row);
    }
    return rows;
}

std::optional<QStringList> awaitedMoves(const FleetTask &drain)
{
    if (drain.kind != FleetTask::Kind::Drain || drain.stage != FleetTask::Stage::Running)
        return QStringList();
    const QStringList moving = movesIn(drain, {UnitMove::State::Waiting, UnitMove::State::Moving});
    // Unless something is blocked, the drain ends by itself, once the list of pods is final.
    if (moving.isEmpty() && movesIn(drain, {UnitMove::State::Blocked}).isEmpty())
        return std::nullopt;
    return moving;
}

QString drainShortfall(const FleetTask &drain)
{
    QStringList parts;
    const auto add = [&](const char *heading, const QList<UnitMove::State> &states) {
        if (const QStringList units = movesIn(drain, states); !units.isEmpty())
            parts.append(QLatin1String(heading) + shortList(units));
    };
    add("can run nowhere else: ", {UnitMove::State::Blocked});
    add("not moved in time: ", {UnitMove::State::Waiting, UnitMove::State::Moving});
    add("failed on another node: ", {UnitMove::State::Failed});
    if (awaitedMoves(drain) == std::nullopt)
        parts.append(QStringLiteral("the scheduler did not finish it in time"));
    return parts.join(QLatin1String("; "));
}

} // namespace qd::update
