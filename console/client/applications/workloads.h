// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deploy.h"
#include "shared/formats/kube/application.h"

/// Reads and edits the workloads of an application, which are its services. Pure.
namespace qd::applications {

using Objects = QList<QJsonObject>;

QString serviceNameOf(const QJsonObject &workload);
qint64 replicasOf(const QJsonObject &workload);
qint64 readyOf(const QJsonObject &workload);
QJsonObject mainContainerOf(const QJsonObject &workload);
void setImage(QJsonObject &workload, const QString &image);

bool isStopped(const QJsonObject &workload);
/// The merge patch that stops or starts it; empty if there is nothing to do.
QJsonObject runningPatch(const QJsonObject &workload, bool runs);
/// Why two of its pods must not run at once; empty if they may.
QString singleWriterOf(const QJsonObject &workload, const Objects &claims);

/// The Secrets and ConfigMaps that its variables come from, as KIND/NAME.
QStringList variableSourcesOf(const QJsonObject &workload);
/// The main container's variables by name, as in `show` with `reveal`.
QMap<QString, QJsonObject> variablesOf(const QJsonObject &workload, const Objects &sources);
/// Applies the request of `env` to the workload at `index`. What was a secret stays one.
Result<void> editVariables(deploy::Application &app, qsizetype index, const QJsonObject &request);

} // namespace qd::applications
