// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "shared/formats/kube/json.h"

/// Helm releases, whose fields are in Application::input, and checks that precede a plan.
namespace qd::deploy {

/// Precedes the chart in the description of a Helm release.
inline const QString kChartNote = QStringLiteral("Deployed from ");

/// The Secrets that a removal has kept with the application's volumes; none while it is deployed.
Task<QList<QJsonObject>> keptSecrets(kubeclient::Client client, Application application);
/// Why no node can run pods. Empty if one can, or if that is unknown, as it is to a confined user.
Task<QString> whyNoNodeRunsPods(kubeclient::Client client);

/// Runs the user's helm as the session, which must outlive the task. Read-only mode does not apply.
/// Returns the standard output. Standard input has the `values` of the application's input.
Task<QByteArray> runHelm(session::Client &session, Application release, QStringList arguments);
/// Runs a command of helm that needs no cluster.
Task<QByteArray> runLocalHelm(QStringList arguments);
/// Writes what helmUpgrade() needs first: the namespace, and the Secret of the registry logins.
Task<> prepareHelm(kubeclient::Client client, Application release);
/// The arguments that install or upgrade the `chart` and `version` of the input.
QStringList helmUpgrade(const Application &release);
/// Compares a dry run with the last revision. The plan has the chart's exact version.
Task<Plan> planHelm(session::Client &session, Application release);

} // namespace qd::deploy
