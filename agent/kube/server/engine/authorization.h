// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/route.h"

namespace qd::kube::server {

/// Each includes those above it.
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
};

/// What is authorized. An access review may name anything, including the wildcard "*".
struct Attributes {
    QString verb;
    QString group;
    QString resource;
    QString subresource;
};

bool isAllowed(Privilege privilege, const Attributes &attributes);
/// For a GET of a path that is not a resource, such as "/version".
bool isAllowedPath(Privilege privilege, const QString &path);

/// Fails with 403.
Result<void> authorize(const User &user, const Route &route);
Error unauthorizedError(const QString &why = {});

} // namespace qd::kube::server
