// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deploy.h"

/// Applications from the fields in Application::input.
namespace qd::deploy {

inline constexpr qsizetype kMaxFormBytes = 256 << 10;

/// Reads image, command, ports, variables, secrets, volume, size and replicas.
Result<void> addFormObjects(Application &app);
/// The Secrets that a removal has kept with the application's volumes; none while it is deployed.
Task<QList<QJsonObject>> keptSecrets(kubeclient::Client client, Application application);
/// Adds the kept values that the form does not set to its secrets. Returns their names.
Result<QStringList> reuseSecrets(Application &app, const QList<QJsonObject> &kept);
QStringList
replacedSecretWarnings(const QList<QJsonObject> &kept, const QList<QJsonObject> &objects);
/// Reads domain and service (NAME or NAME:PORT), and adds an Ingress with TLS. Returns warnings.
Result<QStringList> addDomain(Application &app);

/// Runs the user's helm as the session, which must outlive the task. Read-only mode does not apply.
/// Returns the standard output. Standard input has the `values` of the application's input.
Task<QByteArray> runHelm(session::Client &session, Application release, QStringList arguments);
/// The arguments that install or upgrade the `chart` and `version` of the input.
QStringList helmUpgrade(const Application &release);
/// Compares a dry run with the last revision. The plan has the chart's exact version.
Task<Plan> planHelm(session::Client &session, Application release);

} // namespace qd::deploy
