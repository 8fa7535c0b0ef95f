// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/commands/pods/compose_changes.h"
#include "console/client/app_methods/applications.h"

/// What the Compose commands share.
namespace qd::cli {

using ComposeAction = Task<> (*)(Invocation *run, compose::Project project);

/// The action's project has only a name, except for `down` and `config`. By default, the arguments
/// are any number of services.
Applet composeApplet(
    const QString &verb, ComposeAction action, const QString &summary,
    const QList<Option> &options = {});
Option composeWaitOption();
Option composeConsentOption();
Option composeInPlaceOption();
/// -t, for withStopTimeout().
Option composeStopOption();
/// The whole project in the files.
Result<compose::Project> loadComposeFiles(const Invocation &run);
/// The names of the objects of the argument SERVICE.
QStringList namedServices(const Invocation &run);

/// The numbers of SERVICE=NUMBER, by the names of the objects.
Result<QMap<QString, int>> parseComposeScale(const QStringList &words);

/// Some services of a project, as they are in the cluster.
struct DeployedServices {
    QMap<QString, QJsonObject> workloads; ///< by name
    QList<QJsonObject> pods;              ///< with those of `run`
    qint64 revision = 0;
};
/// Those of the argument SERVICE, or else all. Each must be deployed or in the files.
Task<DeployedServices> readDeployedServices(Invocation *run, compose::Project project);
Task<DeployedServices>
readDeployedServices(Invocation *run, compose::Project project, QStringList wanted);
/// `logs` of these services, or of all, with the values of serviceLogOptions().
Task<>
printComposeLogs(Invocation *run, compose::Project project, QStringList names, Values options);

/// Runs `work`, and sets the grace period of the pods that it stops to the option --timeout.
Task<> withStopTimeout(Invocation *run, compose::Project project, Task<> work);
/// Starts, stops or restarts them. No names mean all.
Task<> controlServices(
    Invocation *run, const compose::Project &project,
    const applications::Method<applications::RunRequest> &method, const QStringList &names);
/// `rm`, and `down` with services.
Task<> composeRemove(Invocation *run, compose::Project project);

} // namespace qd::cli
