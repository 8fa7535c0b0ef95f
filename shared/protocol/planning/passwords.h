// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/target.h"

/// The official images of PostgreSQL, MariaDB and MySQL read their logins from variables only when
/// they create the data. A later change reaches the clients, but not the database. This finds such
/// changes, so that a plan can refuse them. docs/reference/databases.md has the rules.
namespace qd::deploy {

/// A service with this variable set to "false" is not checked.
inline constexpr QLatin1String kPasswordCheckVariable("QUARTERDECK_CHECK_PASSWORDS");

/// The code of a refusal that a successful login would lift; see Point::hasCheckedLogins.
inline constexpr QLatin1String kOtherPassword("deploy.otherPassword");

struct DatabaseLogin {
    QString variable; ///< of the password
    QString user;
    QString password;
};

/// A login that the data was not last run with.
struct LoginChange {
    DatabaseLogin login;
    bool replacesPassword = false; ///< the user had another; otherwise, the user had none or is new
    bool isPostgres = false;
    QJsonObject workload; ///< the earlier one
    QString claim;        ///< of the data; empty for a path on a node

    /// The first sentence of a refusal.
    QString text() const;
};

/// Of the databases in `next` that have the data of one in `earlier`. Pure.
QList<LoginChange> changedLogins(const QList<QJsonObject> &earlier, const QList<QJsonObject> &next);
/// Those that the plan makes to existing data. `former` are the objects that ran last.
Task<QList<LoginChange>> changedLogins(Target *cluster, Plan plan, QList<QJsonObject> former);
/// For the rollback of a plan with these changes, which the databases have accepted. May be empty.
QString outdatedPasswordsWarning(const QList<LoginChange> &changes);

} // namespace qd::deploy
