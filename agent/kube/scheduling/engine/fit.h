// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/labels.h"

/// Whether a pod spec matches a Node, regardless of what else runs there.
namespace qd::kube::scheduling {

inline const QString kNoSchedule = QStringLiteral("NoSchedule");
inline const QString kPreferNoSchedule = QStringLiteral("PreferNoSchedule");
inline const QString kNoExecute = QStringLiteral("NoExecute");
inline const QString kNotReadyTaint = QStringLiteral("node.kubernetes.io/not-ready");
inline const QString kUnreachableTaint = QStringLiteral("node.kubernetes.io/unreachable");
inline const QString kUnschedulableTaint = QStringLiteral("node.kubernetes.io/unschedulable");

struct Taint {
    QString key;
    QString value;
    QString effect;

    bool operator==(const Taint &) const = default;
};

struct Toleration {
    QString key;         ///< empty: any
    bool exists = false; ///< any value
    QString value;
    QString effect; ///< empty: any
    std::optional<qint64> seconds;

    bool tolerates(const Taint &taint) const;
};

/// The fields of a Node that constraints refer to.
struct NodeTraits {
    QString name;
    StringMap labels;
    QList<Taint> taints; ///< spec.taints; spec.unschedulable is not included

    static NodeTraits of(const QJsonObject &node);
    bool operator==(const NodeTraits &) const = default;
};

/// A node selector term. One that is empty or invalid matches no node.
struct NodeTerm {
    Selector labels;
    Selector fields;
    qint64 weight = 0; ///< of a preferred term

    static NodeTerm of(const QJsonObject &term);
    bool matches(const NodeTraits &node) const;
};

/// The node constraints of a pod spec. Parse them once, then test any number of nodes.
struct NodeConstraints {
    QString nodeName;
    Selector nodeSelector;
    std::optional<QList<NodeTerm>> requiredTerms; ///< one of them must match
    QList<NodeTerm> preferredTerms;
    QList<Toleration> tolerations;

    static NodeConstraints of(const QJsonObject &podSpec);

    /// By nodeName, nodeSelector and the required node affinity.
    bool selects(const NodeTraits &node) const;
    bool tolerates(const Taint &taint) const;
    /// The first NoSchedule or NoExecute taint that is not tolerated; null if there is none.
    const Taint *blockingTaint(const NodeTraits &node) const;

    /// A new pod may be placed on the node.
    bool canSchedule(const NodeTraits &node) const { return selects(node) && !blockingTaint(node); }
    /// A pod that is already there may stay: only NoExecute taints count.
    bool canKeepRunning(const NodeTraits &node) const;
};

/// An agent sets this annotation of its Node to the Node's name, so that a copy does not count.
inline const QString kMemberAnnotation = QStringLiteral("quarterdeck/member");
/// Empty for a Node that no agent has registered.
QString machineIdOf(const QJsonObject &node);

QList<Toleration> tolerationsOf(const QJsonObject &podSpec);

} // namespace qd::kube::scheduling
