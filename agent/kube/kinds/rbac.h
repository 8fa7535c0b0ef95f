// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/definition.h"

/// Role-based access control. Pure.
namespace qd::kube::rbac {

inline const QString kGroup = QStringLiteral("rbac.authorization.k8s.io");
inline const QString kAccountPrefix = QStringLiteral("system:serviceaccount:");

extern const Kind kRole;
extern const Kind kClusterRole;
extern const Kind kRoleBinding;
extern const Kind kClusterRoleBinding;

/// The escalation check compares at most this many values.
inline constexpr qint64 kMaxComparisons = 2'000'000;

/// One action. A review or a rule may use the wildcard "*", which only a wildcard allows.
struct Action {
    QString verb;
    QString group = {};
    QString resource = {}; ///< "pods" or "pods/log"
    QString name = {};
    QString ns = {};
    QString path = {}; ///< instead of a resource
};

/// The rules of the roles that are bound to a user in a namespace, or else in the whole cluster.
QList<QJsonObject> rulesOf(const State &state, const Requester &user, const QString &ns);
bool allows(const State &state, const Requester &user, const Action &action);
/// The 403 for an action that is not allowed.
Error refusalOf(const QString &userName, const Action &action);

/// A user can grant only what they hold, unless they have the verb `escalate` or `bind`.
Result<void> checkEscalation(const kinds::Write &write);

/// The rules of the other ClusterRoles that a ClusterRole's aggregationRule selects.
QJsonArray aggregatedRules(const State &state, const Object &role);

/// The roles and bindings that charts expect in every cluster.
std::vector<std::pair<Kind, QJsonObject>> defaultPolicy();

} // namespace qd::kube::rbac
