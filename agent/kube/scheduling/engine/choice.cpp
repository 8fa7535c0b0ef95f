// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/choice.h"

#include <algorithm>
#include <array>

namespace qd::kube::scheduling {
namespace {

/// In order of precedence. A lower score is better.
enum Criterion {
    SoftTaints,
    Preferences,
    SoftSpread,
    DataSite,
    Replicas,
    Site,
    Fullness,
    Load,
    CriterionCount
};
using Scores = std::array<double, CriterionCount>;

/// The number of matching pods in each domain of one rule.
struct Domains {
    const TopologyRule *rule = nullptr; ///< null: the anti-affinity of pods that are placed
    QString key;
    QHash<QString, qint64> counts; ///< by the label's value
    qint64 minimum = 0;
    bool matchesSelf = false;

    /// Empty if the node does not have the label.
    std::optional<qint64> at(const NodeAccount &node) const
    {
        const auto label = node.traits.labels.constFind(key);
        return label == node.traits.labels.cend() ? std::nullopt
                                                  : std::optional(counts.value(*label));
    }
    void add(const NodeAccount &node, qint64 count)
    {
        if (node.exists && node.traits.labels.contains(key))
            counts[node.traits.labels.value(key)] += count;
    }
};

class Chooser {
public:
    Chooser(const Object &pod, const PodNeeds &needs, const Ledger &ledger, fleet::Policy policy)
        : m_pod(pod)
        , m_needs(needs)
        , m_ledger(ledger)
        , m_packs(policy == fleet::Policy::Pack)
    {
        for (const CountedRule &counted : needs.rules)
            m_domains.push_back(domainsOf(counted.rule, *counted.counter));
        for (const PodCounter *counter : ledger.repellersOf(pod)) {
            for (auto it = counter->repelling.begin(); it != counter->repelling.end(); ++it) {
                Domains &domains = m_domains.emplace_back(Domains{.key = it.key()});
                for (const auto &[name, node] : ledger.nodes())
                    domains.add(node, it->value(name));
            }
        }
    }

    NodeChoice run(Ranking *kept) const
    {
        if (!m_needs.volumes.obstacle.isEmpty())
            return {{}, m_needs.volumes.obstacle};
        // With topology rules, claims or sites, a node's result depends on more than that node.
        Ranking fresh;
        const bool isLocal = m_domains.empty() && m_needs.volumes.choices.isEmpty() &&
                             m_needs.sites.preferred.isEmpty();
        Ranking &ranking = kept && isLocal ? *kept : fresh;
        ranking.resize(m_ledger.nodes().size());
        auto next = ranking.begin();
        const Scores *best = nullptr;
        const Scores *second = nullptr;
        QString winner;
        int total = 0;
        int feasible = 0;
        for (const auto &[name, node] : m_ledger.nodes()) {
            RankedNode &ranked = *next++;
            Q_ASSERT(node.version != 0);
            if (ranked.version != node.version)
                ranked = accepts(node) ? RankedNode{node.version, true, scoresOf(node)}
                                       : RankedNode{node.version};
            total += int(node.exists);
            if (!ranked.isFeasible)
                continue;
            ++feasible;
            if (!best || ranked.scores < *best) {
                second = std::exchange(best, &ranked.scores);
                winner = name;
            } else if (!second || ranked.scores < *second) {
                second = &ranked.scores;
            }
        }
        if (!best)
            return {{}, failureText(total)};
        if (!second)
            return {winner, QStringLiteral("the only feasible node of %1").arg(total)};
        return {
            winner, QStringLiteral("%1 among %2 feasible nodes")
                        .arg(advantageText(*best, *second))
                        .arg(feasible)};
    }

    bool accepts(const NodeAccount &node) const
    {
        return node.exists && m_needs.volumes.obstacle.isEmpty() && obstacles(node).isEmpty();
    }

private:
    Domains domainsOf(const TopologyRule &rule, const PodCounter &counter) const
    {
        Domains domains{.rule = &rule, .key = rule.topologyKey};
        domains.matchesSelf = counter.filter.matches(m_pod.key.ns, m_pod.labels);
        const NodeConstraints &constraints = m_needs.constraints;
        for (const auto &[name, node] : m_ledger.nodes()) {
            if (!rule.isSpread())
                domains.add(node, counter.matching.value(name));
            else if (
                (!rule.honorsNodeAffinity || constraints.selects(node.traits)) &&
                (!rule.honorsTaints || !constraints.blockingTaint(node.traits)))
                domains.add(node, counter.matching.value(name) - counter.terminating.value(name));
        }
        if (domains.counts.size() >= std::max<qint64>(1, rule.minDomains))
            domains.minimum = *std::min_element(domains.counts.cbegin(), domains.counts.cend());
        // The first pod of a group that has an affinity to itself may go to any domain.
        if (rule.type == TopologyRule::Type::Affinity)
            domains.minimum = domains.matchesSelf && counter.matching.isEmpty() ? 0 : 1;
        return domains;
    }

    /// The filters have Kubernetes' order and wording.
    QStringList obstacles(const NodeAccount &node) const
    {
        const NodeConstraints &constraints = m_needs.constraints;
        if ((node.unschedulable || node.machine.cordoned) &&
            !constraints.tolerates({kUnschedulableTaint, {}, kNoSchedule}))
            return {QStringLiteral("node(s) were unschedulable")};
        if (const Taint *taint = constraints.blockingTaint(node.traits))
            return {QStringLiteral("node(s) had untolerated taint {%1: %2}")
                        .arg(taint->key, taint->value)};
        if (!constraints.selects(node.traits))
            return {QStringLiteral("node(s) didn't match Pod's node affinity/selector")};
        for (const HostPort &port : m_needs.footprint.hostPorts) {
            if (std::ranges::any_of(
                    node.hostPorts, [&](const HostPort &used) { return used.conflictsWith(port); }))
                return {
                    QStringLiteral("node(s) didn't have free ports for the requested pod ports")};
        }
        if (QStringList missing = shortages(node); !missing.isEmpty())
            return missing;
        if (!m_needs.volumes.allows(node.traits))
            return {QStringLiteral("node(s) didn't match PersistentVolume's node affinity")};
        if (m_needs.sites.excluded.contains(node.traits.name))
            return {
                "node(s) had no second node in their site for a replicated volume (" +
                kJoinSitesAdvice + u')'};
        for (const Domains &domains : m_domains) {
            if (const char *reason = violation(domains, domains.at(node)))
                return {QString::fromLatin1(reason)};
        }
        return {};
    }

    QStringList shortages(const NodeAccount &node) const
    {
        const Footprint &footprint = m_needs.footprint;
        const fleet::Resources free = fleet::freeResources(node.machine, node.units);
        QStringList reasons;
        if (node.pods >= node.maxPods)
            reasons.append(QStringLiteral("Too many pods"));
        if (footprint.requests.cpu > free.cpu)
            reasons.append(QStringLiteral("Insufficient cpu"));
        if (footprint.requests.memory > free.memory)
            reasons.append(QStringLiteral("Insufficient memory"));
        for (auto it = footprint.otherRequests.begin(); it != footprint.otherRequests.end(); ++it) {
            const qint64 left =
                node.otherCapacity.value(it.key()) - node.otherRequests.value(it.key());
            if (it.value() > std::max<qint64>(0, left))
                reasons.append(QStringLiteral("Insufficient ") + it.key());
        }
        return reasons;
    }

    static const char *violation(const Domains &domains, std::optional<qint64> count)
    {
        using Type = TopologyRule::Type;
        const bool isOccupied = count.value_or(0) > 0;
        if (!domains.rule)
            return isOccupied ? "node(s) didn't satisfy existing pods anti-affinity rules"
                              : nullptr;
        const Type type = domains.rule->type;
        if (type == Type::AntiAffinity && isOccupied)
            return "node(s) didn't match pod anti-affinity rules";
        if (type == Type::Affinity && (!count || *count < domains.minimum))
            return "node(s) didn't match pod affinity rules";
        if (type == Type::Spread && !count)
            return "node(s) didn't match pod topology spread constraints (missing required label)";
        if (type == Type::Spread &&
            *count + int(domains.matchesSelf) - domains.minimum > domains.rule->maxSkew)
            return "node(s) didn't match pod topology spread constraints";
        return nullptr;
    }

    Scores scoresOf(const NodeAccount &node) const
    {
        Scores scores{};
        for (const Taint &taint : node.traits.taints) {
            if (taint.effect == kPreferNoSchedule && !m_needs.constraints.tolerates(taint))
                ++scores[SoftTaints];
        }
        for (const NodeTerm &term : m_needs.constraints.preferredTerms) {
            if (term.matches(node.traits))
                scores[Preferences] -= double(term.weight);
        }
        for (const Domains &domains : m_domains) {
            if (domains.rule && domains.rule->type == TopologyRule::Type::Preference)
                scores[Preferences] -= double(domains.rule->weight * domains.at(node).value_or(0));
            if (domains.rule && domains.rule->type == TopologyRule::Type::SoftSpread)
                scores[SoftSpread] += double(domains.at(node).value_or(kMaxAmount));
        }
        if (m_needs.sites.preferred.contains(node.traits.name))
            scores[m_needs.sites.isStrong ? DataSite : Site] = -1;
        scores[Replicas] = double(node.replicas.value(m_pod.controllerUid));
        if (m_needs.footprint.requests != fleet::Resources())
            scores[Fullness] = (m_packs ? 1 : -1) * fleet::rankOf(node.machine, node.units, true);
        scores[Load] = fleet::rankOf(node.machine, node.units, false) + double(node.pods);
        return scores;
    }

    /// The first criterion by which the winner beats the runner-up.
    QString advantageText(const Scores &winner, const Scores &runnerUp) const
    {
        switch (std::ranges::mismatch(winner, runnerUp).in1 - winner.begin()) {
        case SoftTaints:
            return QStringLiteral("the fewest PreferNoSchedule taints");
        case Preferences:
            return QStringLiteral("the best match for the preferred affinity");
        case SoftSpread:
            return QStringLiteral("the most even topology spread");
        case DataSite:
        case Site:
            return QStringLiteral("the best site for its application");
        case Replicas:
            return QStringLiteral("the fewest replicas of this workload (%1)")
                .arg(winner[Replicas]);
        case Fullness:
            return QStringLiteral("the %1 reserved capacity (%2%)")
                .arg(QLatin1String(m_packs ? "most" : "least"))
                .arg(qRound(100 * std::abs(winner[Fullness])));
        case Load:
            return QStringLiteral("the lowest load of pods and units (%1)").arg(winner[Load]);
        default:
            return QStringLiteral("tied for best and first by name");
        }
    }

    QString failureText(int total) const
    {
        if (total == 0)
            return QStringLiteral("no nodes available to schedule pods");
        QMap<QString, int> refusals;
        for (const auto &[name, node] : m_ledger.nodes()) {
            for (const QString &reason : node.exists ? obstacles(node) : QStringList())
                ++refusals[reason];
        }
        QStringList parts;
        for (auto it = refusals.begin(); it != refusals.end(); ++it)
            parts.append(QString::number(it.value()) + u' ' + it.key());
        parts.sort();
        return QStringLiteral("0/%1 nodes are available: %2.").arg(total).arg(parts.join(u", "));
    }

    const Object &m_pod;
    const PodNeeds &m_needs;
    const Ledger &m_ledger;
    bool m_packs;
    std::vector<Domains> m_domains;
};

} // namespace

PodNeeds PodNeeds::of(const Object &pod, Ledger &ledger)
{
    return {
        NodeConstraints::of(objectAt(pod.json, "spec")), Footprint::of(pod.json),
        ledger.countedRulesOf(pod)};
}

NodeChoice chooseNode(
    const Object &pod, const PodNeeds &needs, const Ledger &ledger, fleet::Policy policy,
    Ranking *ranking)
{
    return Chooser(pod, needs, ledger, policy).run(ranking);
}

bool fitsOn(const Object &pod, const PodNeeds &needs, const Ledger &ledger, const NodeAccount &node)
{
    return Chooser(pod, needs, ledger, fleet::Policy::Spread).accepts(node);
}

} // namespace qd::kube::scheduling
