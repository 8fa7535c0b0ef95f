// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"

/// The input's `logins`: a list of {registry, user, password}.
namespace qd::deploy {

QString loginSecretName(const Application &app);
/// Adds their Secret, and names it in every pod template of the application's namespace.
Result<void> addLogins(Application &app);
/// The list from which addLogins() has made this Secret.
QJsonArray loginsIn(const QJsonObject &secret);

} // namespace qd::deploy
