// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/doctor/report.h"
#include "console/client/session/client.h"
#include "shared/async/task.h"

namespace qd::doctor {

/// Replaces what looks like a token, a private key or a password.
QString withoutSecrets(QString text);

/// Writes a tar file with the report, a capture and the agents' logs. Returns a description of each
/// part that is missing from it. `client` outlives the task.
Task<QStringList> writeBundle(session::Client &client, Report report, QString path);

} // namespace qd::doctor
