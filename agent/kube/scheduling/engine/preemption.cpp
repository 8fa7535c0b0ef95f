// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/preemption.h"

#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/disruption_budget.h"

#include <algorithm>

namespace qd::kube::scheduling {
namespace {

/// The search ends when it has this many possible nodes, of which one violates no budget.
constexpr int kMaxCandidateNodes = 100;
constexpr qint64 kBelowAllPriorities = qint64(std::numeric_limits<qint32>::min()) - 1;

struct Occupant {
    ObjectPtr pod;
    qint64 priority = 0;
    qint64 startMs = 0;
    bool violatesBudget = false;
};

/// What a preemption costs, in order of precedence.
struct Harm {
    int violations = 0;
    qint64 highestPriority = kBelowAllPriorities;
    qint64 prioritySum = 0; ///< each victim adds a positive amount
    qint64 seniority = 0;   ///< the negated start time of the most important victim

    auto operator<=>(const Harm &) const = default;
};

struct Candidate {
    Preemption preemption;
    Harm harm;
};

class VictimSearch {
public:
    VictimSearch(const Object &pod, const PodNeeds &needs, Ledger &ledger, const State &state)
        : m_pod(pod)
        , m_needs(needs)
        , m_ledger(ledger)
        , m_state(state)
    {
    }

    /// Removes all pods of lower priority, and puts back as many as possible: first those that a
    /// budget protects, then by importance.
    std::optional<Candidate> on(const NodeAccount &node)
    {
        if (!couldEverFit(node))
            return std::nullopt;
        std::vector<Occupant> occupants = lowerPodsOn(node);
        Ledger::Trial trial(m_ledger);
        for (const Occupant &each : occupants)
            trial.setAbsent(each.pod->uid, true);
        if (occupants.empty() || !fitsOn(m_pod, m_needs, m_ledger, node))
            return std::nullopt;
        std::erase_if(occupants, [](const Occupant &each) { return each.pod->deleting; });
        rank(occupants);
        std::ranges::stable_partition(occupants, &Occupant::violatesBudget);
        std::vector<Occupant> victims;
        for (const Occupant &each : occupants) {
            trial.setAbsent(each.pod->uid, false);
            if (fitsOn(m_pod, m_needs, m_ledger, node))
                continue;
            trial.setAbsent(each.pod->uid, true);
            victims.push_back(each);
        }
        Q_ASSERT(fitsOn(m_pod, m_needs, m_ledger, node));
        rank(victims);
        return candidateOf(node, victims);
    }

private:
    bool couldEverFit(const NodeAccount &node) const
    {
        const Footprint &footprint = m_needs.footprint;
        for (auto it = footprint.otherRequests.begin(); it != footprint.otherRequests.end(); ++it) {
            if (it.value() > node.otherCapacity.value(it.key()))
                return false;
        }
        return node.exists && footprint.requests.cpu <= node.machine.capacity.cpu &&
               footprint.requests.memory <= node.machine.capacity.memory &&
               m_needs.constraints.canSchedule(node.traits) && m_needs.volumes.obstacle.isEmpty() &&
               m_needs.volumes.allows(node.traits);
    }

    /// Deleting its mirror pod would not stop a static pod.
    std::vector<Occupant> lowerPodsOn(const NodeAccount &node) const
    {
        const qint64 own = integerAt(m_pod.json, "spec.priority");
        std::vector<Occupant> occupants;
        for (const ObjectPtr &pod : m_state.podsOnNode(node.traits.name)) {
            if (const qint64 priority = integerAt(pod->json, "spec.priority");
                priority < own && m_ledger.isPlaced(pod->uid) && !isStaticPodUid(pod->uid))
                occupants.push_back({pod, priority});
        }
        return occupants;
    }

    /// Puts the most important pod first. The allowed disruptions go to the least important ones.
    void rank(std::vector<Occupant> &occupants)
    {
        for (Occupant &each : occupants)
            each.startMs = parseTime(stringAt(each.pod->json, "status.startTime"))
                               .value_or(std::numeric_limits<qint64>::max());
        std::ranges::stable_sort(occupants, {}, [](const Occupant &each) {
            return std::pair(-each.priority, each.startMs);
        });
        QHash<QString, qint64> used;
        for (auto each = occupants.rbegin(); each != occupants.rend(); ++each) {
            each->violatesBudget = false;
            for (const ObjectPtr &budget : kinds::budgetsOf(m_state, *each->pod)) {
                if (!m_allowed.contains(budget->uid))
                    m_allowed.insert(budget->uid, kinds::countBudget(m_state, *budget).allowed());
                each->violatesBudget |= ++used[budget->uid] > m_allowed.value(budget->uid);
            }
        }
    }

    static Candidate candidateOf(const NodeAccount &node, const std::vector<Occupant> &victims)
    {
        Candidate candidate{{node.traits.name, {}}, {}};
        for (const Occupant &victim : victims) {
            candidate.preemption.victims.push_back(victim.pod);
            candidate.harm.violations += int(victim.violatesBudget);
            candidate.harm.prioritySum += victim.priority - kBelowAllPriorities;
        }
        if (!victims.empty()) {
            candidate.harm.highestPriority = victims.front().priority;
            candidate.harm.seniority = -victims.front().startMs;
        }
        return candidate;
    }

    const Object &m_pod;
    const PodNeeds &m_needs;
    Ledger &m_ledger;
    const State &m_state;
    QHash<QString, qint64> m_allowed; ///< disruptions, by the budget's UID
};

} // namespace

Preemption planPreemption(
    const Object &pod, const PodNeeds &needs, const QString &nominated, Ledger &ledger,
    const State &state)
{
    VictimSearch search(pod, needs, ledger, state);
    if (const auto node = ledger.nodes().find(nominated); node != ledger.nodes().end()) {
        if (const auto candidate = search.on(node->second))
            return candidate->preemption;
    }
    std::optional<Candidate> best;
    int found = 0;
    for (const auto &entry : ledger.nodes()) {
        auto candidate = search.on(entry.second);
        if (!candidate)
            continue;
        if (!best || candidate->harm < best->harm)
            best = std::move(candidate);
        if (++found >= kMaxCandidateNodes && best->harm.violations == 0)
            break;
    }
    return best ? best->preemption : Preemption();
}

} // namespace qd::kube::scheduling
