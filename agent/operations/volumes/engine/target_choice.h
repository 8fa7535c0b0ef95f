// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/ledger.h"

namespace qd::volumes {

using Objects = std::vector<kube::ObjectPtr>;

/// The Node, if an agent has registered it and it is not lost; otherwise null.
kube::ObjectPtr reachableNode(const kube::State &state, const QString &name);
/// The node that the pod's replacement is bound to without scheduling, if any.
QString nodeNameInTemplate(const kube::State &state, const kube::Object &pod);
/// The pods of the volumes, each once.
Objects podsOf(const kube::State &state, const Objects &volumes);

/// Finds a node for volumes by scheduling their pods on trial. Moves and restores both use it.
class TargetChoice {
public:
    /// Adds fleet's side of each node.
    using AddUnits = std::function<void(kube::scheduling::Ledger &)>;

    TargetChoice(const kube::State &state, const AddUnits &addUnits, fleet::Policy policy);
    /// The best of `candidates` on which all pods of the volumes fit together.
    Result<QString> choose(const Objects &volumes, QStringList candidates);
    /// The same for pods that need not exist yet. The volumes of `claims` go with them.
    Result<QString> choose(Objects pods, const QList<kube::Key> &claims, QStringList candidates);
    /// Counts a pod on the node in its spec, in place of any other version of it.
    void expect(const kube::ObjectPtr &pod) { m_ledger.apply({0, nullptr, pod}); }

private:
    /// Narrows `nodes` to the one that the first pod gets.
    Result<void> place(const Objects &pods, const QList<kube::Key> &claims, QStringList &nodes);

    const kube::State &m_state;
    fleet::Policy m_policy;
    kube::scheduling::Ledger m_ledger;
};

} // namespace qd::volumes
