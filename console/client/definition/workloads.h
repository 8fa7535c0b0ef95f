// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/definition/definition.h"
#include "console/client/deploy/deploy.h"
#include "shared/formats/kube/application.h"

/// Reads and edits the workloads of an application, which are its services. Pure.
namespace qd::applications {

using definition::Objects;

/// -1 if no workload has this name.
qsizetype indexOfWorkload(const Objects &objects, const QString &service);
QString serviceNameOf(const QJsonObject &workload);
qint64 replicasOf(const QJsonObject &workload);
qint64 readyOf(const QJsonObject &workload);
QJsonObject mainContainerOf(const QJsonObject &workload);
void setImage(QJsonObject &workload, const QString &image);

bool isStopped(const QJsonObject &workload);
/// The merge patch that stops or starts it; empty if there is nothing to do.
QJsonObject runningPatch(const QJsonObject &workload, bool runs);
/// A Deployment or Job that is created stopped.
QJsonObject asStopped(QJsonObject manifest);
/// Why two of its pods must not run at once; empty if they may.
QString singleWriterOf(const QJsonObject &workload, const Objects &claims);

/// The Secrets and ConfigMaps that its variables come from, as KIND/NAME.
QStringList variableSourcesOf(const QJsonObject &workload);
/// The main container's variables by name, as in `show` with `reveal`.
QMap<QString, QJsonObject> variablesOf(const QJsonObject &workload, const Objects &sources);
/// Sets or unsets a variable of the workload at `index`. `source` is the kind of their source.
Result<void> setVariable(
    Objects &objects, qsizetype index, const QString &source, const definition::Override &change);

/// The volumes of its pod template that a container mounts for writing.
QList<QJsonObject> writtenVolumesOf(const QJsonObject &workload);

} // namespace qd::applications
