// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/planner.h"

#include "shared/protocol/model/node.h"

namespace qd::fleet {

bool Planner::ByName::operator()(const Entry *one, const Entry *other) const
{
    return one->name < other->name;
}

Planner::Planner(const ClusterView &view)
    : m_names(view.names)
{
    m_places.setPolicy(view.policy);
    for (const Machine &machine : view.machines)
        m_places.setMachine(machine);
    for (const PlannedUnit &unit : view.units)
        setUnit(unit);
}

void Planner::setMachine(const Machine &machine)
{
    if (!m_places.setMachine(machine))
        return;
    suspectAllOn(m_places.of(machine.id));
    m_stirred = true;
}

void Planner::removeMachine(const QString &id)
{
    if (!m_places.loseMachine(id))
        return;
    suspectAllOn(m_places.of(id));
    m_stirred = true;
}

void Planner::setUnit(const PlannedUnit &unit)
{
    // They mostly come in the order of their names.
    Entry &entry = m_units.try_emplace(m_units.end(), unit.name)->second;
    const bool isKnown = entry.need != nullptr && *entry.need == unit.need &&
                         entry.desired == unit.desired && entry.target == unit.target;
    if (isKnown)
        return; // how it fares is nothing to the planner
    detach(entry);
    entry.name = unit.name;
    entry.need = shared(unit.need);
    entry.desired = unit.desired;
    entry.target = unit.target;
    attach(entry);
    m_stirred = true;
}

/// Most units ask for nothing, and a template's instances mostly for the same.
SharedNeed Planner::shared(const Requirements &need)
{
    if (need == *m_plain)
        return m_plain;
    if (need != *m_lastNeed)
        m_lastNeed = std::make_shared<const Requirements>(need);
    return m_lastNeed;
}

void Planner::removeUnit(const QString &name)
{
    const auto it = m_units.find(name);
    if (it == m_units.end())
        return;
    detach(it->second);
    m_suspects.erase(&it->second);
    m_units.erase(it);
    m_stirred = true;
}

void Planner::attach(Entry &entry)
{
    m_globalsChanged = m_globalsChanged || entry.need->global;
    if (entry.target.isEmpty()) {
        await(entry);
        return;
    }
    suspect(entry.name);
    if (entry.need->global)
        return;
    entry.place = &m_places.of(entry.target);
    suspectAllOn(*entry.place);
    m_places.put(*entry.place, entry.name, entry.need);
}

void Planner::detach(Entry &entry)
{
    m_globalsChanged = m_globalsChanged || (entry.need != nullptr && entry.need->global);
    if (entry.waits)
        m_waiting.erase(*std::exchange(entry.waits, std::nullopt));
    takeOff(entry);
}

/// Who wants to be where this one is may have to go as well.
void Planner::takeOff(Entry &entry)
{
    if (entry.place == nullptr)
        return;
    const Place &place = *entry.place;
    m_places.take(*std::exchange(entry.place, nullptr), entry.name);
    if (!place.tenants.mindOthers())
        return;
    place.tenants.each([&](const QString &name, const Requirements &need) {
        if (need.peers.contains(entry.name))
            suspect(name);
    });
}

void Planner::await(Entry &entry)
{
    const bool isToRun = entry.desired != Unit::Target::Inactive && !entry.need->isOver;
    if (isToRun && !entry.need->global)
        entry.waits = m_waiting.insert(m_waiting.end(), &entry);
}

void Planner::suspect(const QString &unit)
{
    if (m_allSuspect)
        return;
    if (const auto it = m_units.find(unit); it != m_units.end())
        m_suspects.insert(&it->second);
}

void Planner::suspectAllOn(const Place &place)
{
    if (!m_allSuspect)
        place.tenants.each([&](const QString &name, const Requirements &) { suspect(name); });
}

EngineRound Planner::round()
{
    if (!std::exchange(m_stirred, false))
        return {};
    ++m_round;
    m_left.clear();
    gatherSuspects();
    freeSuspects();
    placeWaiting();
    m_stirred = !m_out.writes.isEmpty();
    return std::exchange(m_out, {});
}

/// A global unit concerns every machine.
void Planner::gatherSuspects()
{
    if (std::exchange(m_globalsChanged, false)) {
        m_looks += m_units.size();
        std::map<QString, Requirements> globals;
        for (const auto &[name, entry] : m_units) {
            if (entry.need->global && entry.desired != Unit::Target::Inactive)
                globals.emplace(name, *entry.need);
        }
        m_places.setGlobals(std::move(globals));
        m_allSuspect = true;
    }
    if (!std::exchange(m_allSuspect, false))
        return;
    m_looks += m_units.size();
    for (auto &[name, entry] : m_units) {
        if (!entry.target.isEmpty())
            m_suspects.insert(m_suspects.end(), &entry);
    }
}

/// By name, again and again: one that goes can end the ground on which another stands (MachineOf).
void Planner::freeSuspects()
{
    while (!m_suspects.empty()) {
        for (auto it = m_suspects.begin(); it != m_suspects.end();) {
            Entry &entry = **it;
            m_suspects.erase(it);
            ++m_looks;
            const QString why = whyNotStay(entry);
            if (!why.isEmpty())
                unassign(entry, why);
            it = m_suspects.upper_bound(&entry); // there may be new ones
        }
    }
}

QString Planner::whyNotStay(const Entry &entry) const
{
    if (entry.target.isEmpty())
        return {};
    if (entry.desired == Unit::Target::Inactive)
        return QStringLiteral("unit scheduled but desired state is inactive");
    if (entry.need->global)
        return QStringLiteral("a global unit is not scheduled");
    if (!entry.place->isThere)
        return QStringLiteral("target Machine(%1) went away").arg(entry.target);
    return obstacle({entry.name, *entry.need}, entry.place->machine, entry.place->tenants);
}

void Planner::unassign(Entry &entry, const QString &why, bool isReplaced)
{
    const QString machineId = std::exchange(entry.target, {});
    takeOff(entry);
    await(entry);
    m_left.insert(entry.name, {machineId, why, isReplaced});
    m_out.writes.append({TargetWrite::Unassign, entry.name, machineId});
}

/// A job that is over needs no place, unless another unit has to be where it is.
void Planner::awaitPeers()
{
    QStringList peers;
    for (const Entry *entry : m_waiting)
        peers += entry->need->peers;
    for (const QString &peer : std::as_const(peers)) {
        const auto it = m_units.find(peer);
        if (it == m_units.end())
            continue;
        Entry &entry = it->second;
        const bool hasNone = entry.target.isEmpty() && !entry.waits;
        if (hasNone && entry.need->isOver && entry.desired != Unit::Target::Inactive)
            entry.waits = m_waiting.insert(&entry).first;
    }
}

void Planner::placeWaiting()
{
    awaitPeers();
    std::vector<Entry *> waiting(m_waiting.begin(), m_waiting.end());
    // A unit that waits for a peer gets its chance after the peer, also in this round.
    for (bool again = true; again && !waiting.empty();) {
        again = false;
        std::vector<Entry *> left;
        m_looks += waiting.size();
        for (Entry *entry : waiting) {
            const Workload workload{entry->name, *entry->need};
            Place *const place = choose(workload);
            tell(*entry, workload, place);
            again = again || place != nullptr;
            if (place != nullptr)
                assign(*entry, *place, left);
            else
                left.push_back(entry);
        }
        std::erase_if(left, [this](const Entry *entry) {
            return entry->need->peers.isEmpty() && !m_left.value(entry->name).isReplaced;
        });
        waiting = std::move(left);
    }
}

Places::Place *Planner::choose(const Workload &workload)
{
    for (const QString &peer : workload.need.peers) {
        const auto it = m_units.find(peer);
        if (it == m_units.end() || !it->second.need->global)
            return it == m_units.end() || it->second.place == nullptr
                       ? nullptr
                       : m_places.bestOf({it->second.place}, workload);
    }
    return m_places.best(workload);
}

void Planner::tell(const Entry &entry, const Workload &workload, const Place *place)
{
    const Findings findings = m_places.findings(workload);
    QString text =
        place == nullptr
            ? waitsText(findings)
            : placedText(workload, place->machine, place->tenants, m_places.policy(), findings);
    if (const auto left = m_left.constFind(entry.name); left != m_left.constEnd()) {
        const Place &before = m_places.of(left->machineId);
        text.prepend(
            before.isThere
                ? QStringLiteral("Moved from %1: %2. ").arg(nameOf(before.machine), left->why)
                : QStringLiteral("Its node %1 was lost. ")
                      .arg(shownName(m_names.value(left->machineId), left->machineId)));
    }
    m_out.reasons.insert(m_out.reasons.cend(), entry.name, text);
}

/// What the unit replaces has to go. What has come in this round stays until the next.
void Planner::assign(Entry &entry, Place &place, std::vector<Entry *> &left)
{
    QStringList replaced;
    if (!entry.need->replaces.isEmpty())
        place.tenants.each([&](const QString &name, const Requirements &need) {
            if (!need.global && isReplaced(name, need, entry.name, *entry.need))
                replaced.append(name);
        });
    for (const QString &name : replaced) {
        Entry &other = m_units.find(name)->second;
        if (other.placedIn == m_round) {
            suspect(name);
            continue;
        }
        unassign(other, QStringLiteral("replaced by Unit(%1)").arg(entry.name), true);
        left.push_back(&other);
    }
    m_waiting.erase(*std::exchange(entry.waits, std::nullopt));
    entry.target = place.machine.id;
    entry.place = &place;
    entry.placedIn = m_round;
    m_places.put(place, entry.name, entry.need);
    if (!replaced.isEmpty())
        suspect(entry.name); // one of them may have been its peer
    m_out.writes.append({TargetWrite::Assign, entry.name, place.machine.id});
}

} // namespace qd::fleet
