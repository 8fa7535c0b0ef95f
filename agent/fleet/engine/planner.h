// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/reconcile.h"
#include "agent/fleet/scheduler/places.h"

#include <set>

namespace qd::fleet {

/// What reconcile() decides, from one round to the next: it hears what has changed, and a round
/// costs as much as that concerns. Pure.
class Planner {
public:
    explicit Planner(const ClusterView &view);
    Q_DISABLE_COPY_MOVE(Planner)

    void setNames(const QMap<QString, QString> &names) { m_names = names; }
    void setMachine(const Machine &machine);
    void removeMachine(const QString &id);
    /// What a round has decided counts as done: it need be told only when it was not.
    void setUnit(const PlannedUnit &unit);
    void removeUnit(const QString &name);

    EngineRound round();
    /// Includes the decisions that are not stored yet.
    const Tenants &unitsOn(const QString &machineId) { return m_places.of(machineId).tenants; }
    /// How many units and machines it has looked at so far: what the work grows with.
    quint64 looks() const { return m_looks + m_places.looks(); }

private:
    using Place = Places::Place;
    struct Entry;
    struct ByName {
        bool operator()(const Entry *one, const Entry *other) const;
    };
    using Entries = std::set<Entry *, ByName>;
    struct Entry {
        QString name;
        SharedNeed need;
        Unit::Target desired = Unit::Target::Inactive;
        QString target;
        Place *place = nullptr; ///< of a global unit there is none
        std::optional<Entries::iterator> waits;
        quint64 placedIn = 0; ///< the round that put it there
    };
    /// Why a unit has lost its place in this round.
    struct Leave {
        QString machineId;
        QString why;
        bool isReplaced = false;
    };

    SharedNeed shared(const Requirements &need);
    void attach(Entry &entry);
    void detach(Entry &entry);
    void takeOff(Entry &entry);
    void await(Entry &entry);
    void suspect(const QString &unit);
    void suspectAllOn(const Place &place);

    void gatherSuspects();
    void freeSuspects();
    QString whyNotStay(const Entry &entry) const;
    void unassign(Entry &entry, const QString &why, bool isReplaced = false);
    void awaitPeers();
    void placeWaiting();
    Place *choose(const Workload &workload);
    void tell(const Entry &entry, const Workload &workload, const Place *place);
    void assign(Entry &entry, Place &place, std::vector<Entry *> &left);

    QMap<QString, QString> m_names;
    Places m_places;
    std::map<QString, Entry> m_units; ///< by name
    SharedNeed m_plain = std::make_shared<const Requirements>();
    SharedNeed m_lastNeed = m_plain;
    Entries m_waiting;  ///< that are to have a place and have none
    Entries m_suspects; ///< that may have lost the right to their place
    bool m_allSuspect = true;
    bool m_globalsChanged = true;
    bool m_stirred = true; ///< something has changed since the last round began
    quint64 m_round = 0;
    quint64 m_looks = 0;
    QHash<QString, Leave> m_left;
    EngineRound m_out;
};

} // namespace qd::fleet
