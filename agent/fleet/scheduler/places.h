// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/placement_text.h"
#include "agent/fleet/scheduler/ranking.h"

#include <QHash>
#include <map>

namespace qd::fleet {

/// Every machine with what is on it, kept up as units come and go, so that the best one for a unit
/// is found at once among however many. It decides as obstacle() and rankOf() say.
class Places {
private:
    struct Field;
    struct Seat {
        Field *field;
        size_t at;
    };

public:
    struct Place {
        Machine machine; ///< its id is empty as long as nobody has seen it
        bool isThere = false;
        Tenants tenants;
        std::vector<Seat> seats; ///< where it stands among others
    };
    Places() = default;
    Q_DISABLE_COPY_MOVE(Places)

    Policy policy() const { return m_policy; }
    void setPolicy(Policy policy);
    /// False: that is known.
    bool setMachine(const Machine &machine);
    /// False: nobody knows it.
    bool loseMachine(const QString &id);
    /// The global units, which run wherever the metadata are.
    void setGlobals(std::map<QString, Requirements> globals);
    /// Also of a machine that is lost, or that nobody has seen yet.
    Place &of(const QString &machineId) { return m_places[machineId]; }

    void put(Place &place, const QString &unit, SharedNeed need);
    void take(Place &place, const QString &unit);

    /// The machine that the unit goes to; null: none is able whose rank is below that.
    Place *best(const Workload &workload, double below = Ranking::kNobody);
    /// The same among a few.
    Place *bestOf(const std::vector<Place *> &few, const Workload &workload) const;
    /// What the machines say to the unit, for a sentence; of many nobody asks each.
    Findings findings(const Workload &workload) const;
    /// How many machines it has looked at so far.
    quint64 looks() const { return m_looks; }

private:
    /// The machines among which some units choose.
    struct Field {
        bool packs = false;
        std::vector<Place *> places; ///< by id
        Ranking ranking;
    };
    void share(Place &place);
    void refresh(const Place &place);
    Ranking::Standing standing(const Place &place, bool packs) const;
    std::vector<Place *> withId(const QString &wanted);
    std::vector<Place *> withMetadata(const Requirements &need);
    Field &fieldOf(const Requirements &need);
    void forgetFields();
    bool refuseAlike(const Workload &workload) const;
    void note(const Workload &workload, const Seat &seat);
    void askAgain();

    Policy m_policy = Policy::Spread;
    std::map<QString, Place> m_places; ///< by machine id
    qsizetype m_there = 0;
    std::map<QString, Requirements> m_globals;
    std::map<QStringList, std::shared_ptr<const Tenants>> m_shared; ///< by the names of the globals
    std::map<QString, Field> m_fields; ///< by the metadata that are asked for
    std::optional<QHash<QString, std::vector<Place *>>> m_tagged; ///< by "key=value"

    /// Machines that have refused a unit. For the next unit like it they are left out; instances of
    /// a template come one after the other.
    struct Refusals {
        QString model; ///< the unit's template
        Requirements need;
        QStringList globs; ///< of units there, which name this one
        std::vector<Seat> seats;
    };
    Refusals m_refusals;
    mutable quint64 m_looks = 0;
};

} // namespace qd::fleet
