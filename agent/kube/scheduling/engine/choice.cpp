// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/choice.h"

#include <algorithm>
#include <array>

namespace qd::kube::scheduling {
namespace {

/// In order of precedence. A lower score is better.
enum Criterion { SoftTaints, Preferences, Replicas, Fullness, Load, CriterionCount };
using Scores = std::array<double, CriterionCount>;

class Chooser {
public:
    Chooser(const Object &pod, const PodNeeds &needs, const Ledger &ledger, fleet::Policy policy)
        : m_pod(pod)
        , m_needs(needs)
        , m_ledger(ledger)
        , m_packs(policy == fleet::Policy::Pack)
    {
    }

    NodeChoice run() const
    {
        QMap<QString, int> refusals;
        std::vector<std::pair<Scores, QString>> feasible;
        int total = 0;
        for (const auto &[name, node] : m_ledger.nodes()) {
            if (!node.exists)
                continue;
            ++total;
            const QStringList reasons = obstacles(node);
            for (const QString &reason : reasons)
                ++refusals[reason];
            if (reasons.isEmpty())
                feasible.emplace_back(scoresOf(node), name);
        }
        if (feasible.empty())
            return {{}, failureText(total, refusals)};
        if (feasible.size() == 1)
            return {feasible[0].second, QStringLiteral("the only feasible node of %1").arg(total)};
        std::partial_sort(feasible.begin(), feasible.begin() + 2, feasible.end());
        return {
            feasible[0].second, QStringLiteral("%1 among %2 feasible nodes")
                                    .arg(advantageText(feasible[0].first, feasible[1].first))
                                    .arg(feasible.size())};
    }

private:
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
        return shortages(node);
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

    static QString failureText(int total, const QMap<QString, int> &refusals)
    {
        if (total == 0)
            return QStringLiteral("no nodes available to schedule pods");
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
};

} // namespace

PodNeeds PodNeeds::of(const Object &pod)
{
    return {NodeConstraints::of(objectAt(pod.json, "spec")), Footprint::of(pod.json)};
}

NodeChoice
chooseNode(const Object &pod, const PodNeeds &needs, const Ledger &ledger, fleet::Policy policy)
{
    return Chooser(pod, needs, ledger, policy).run();
}

} // namespace qd::kube::scheduling
