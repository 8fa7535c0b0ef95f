// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/rbac.h"
#include "agent/kube/server/engine/route.h"

namespace qd::kube::server {

/// What a user may do without any role binding. Each includes those above it.
enum class Privilege {
    Anonymous,      ///< the version and the health checks
    ServiceAccount, ///< discovery and the self-reviews
    LocalUser,      ///< reading objects other than Secrets
    Viewer,         ///< logs
    Operator,       ///< everything
};

struct User {
    Privilege privilege = Privilege::Anonymous;
    QString name = QStringLiteral("system:anonymous");
    QStringList groups = {};
    QString uid = {};
    QString auditName = {};
    QString certificate = {}; ///< as in AuditRecord
    QMap<QString, QStringList> extra = {};
};

/// A user who is only named, in a review or by impersonation. The groups give the privilege.
User namedUser(const QString &name, const QStringList &groups);
/// The holder of a certificate chooses its name, so bindings refer to its ID instead.
Requester requesterOf(const User &user);

/// By privilege or by a role binding.
bool isAllowed(const State &state, const User &user, const rbac::Action &action);
/// Policy rules for what isAllowed() accepts. A list cannot express "all but Secrets", so it names
/// the served resources.
QList<QJsonObject> allowedRules(const State &state, const User &user, const QString &ns);
/// One of the two documents with which others verify tokens.
bool isIssuerPath(const QString &path);
/// For a GET of a path that is not a resource, such as "/version".
bool isAllowedPath(Privilege privilege, const QString &path);

/// A list or watch of one name counts as an action on that object.
rbac::Action actionOf(const Route &route, const QString &fieldSelector);

Error unauthorizedError(const QString &why = {});

} // namespace qd::kube::server
