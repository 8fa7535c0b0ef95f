// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deploy.h"
#include "shared/formats/kube/json.h"

/// Applications from the fields in Application::input.
namespace qd::deploy {

inline constexpr qsizetype kMaxFormBytes = 256 << 10;
inline constexpr qsizetype kMaxDomains = 20;
/// Precedes the chart in the description of a Helm release.
inline const QString kChartNote = QStringLiteral("Deployed from ");

/// The NAME=VALUE lines of one field.
Result<kube::StringMap> parseVariables(const QJsonObject &input, const char *name);
/// Reads image, command, ports, health, cpu, memory, variables, secrets and replicas. The first
/// volume is in volume, size and copies; `volumes` lists further ones, each also with a name.
Result<void> addFormObjects(Application &app);
/// Adds the fields that define this claim again.
void restoreVolumeFields(QJsonObject &input, const QJsonObject &claim);
/// The Secrets that a removal has kept with the application's volumes; none while it is deployed.
Task<QList<QJsonObject>> keptSecrets(kubeclient::Client client, Application application);
/// Adds the kept values that the form does not set to its secrets. Returns their names.
Result<QStringList> reuseSecrets(Application &app, const QList<QJsonObject> &kept);
QStringList
replacedSecretWarnings(const QList<QJsonObject> &kept, const QList<QJsonObject> &objects);

struct Domain {
    QString host;
    QString service;    ///< NAME, NAME:PORT, PORT or empty
    QString objectName; ///< of its Service, Ingress and TLS Secret
};
/// From domain and service, and the same fields in the list `domains`.
QList<Domain> domainsOf(const Application &app);
/// Adds an Ingress with TLS for each domain. Returns warnings.
Result<QStringList> addDomain(Application &app);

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
