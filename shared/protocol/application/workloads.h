// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/application.h"
#include "shared/protocol/application/definition.h"
#include "shared/protocol/deployment/plan.h"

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

/// What it had before it was stopped; 0 if it was not.
qint64 stoppedReplicasOf(const QJsonObject &workload);
void setStoppedReplicas(QJsonObject &workload, qint64 replicas);
bool isStopped(const QJsonObject &workload);
/// The merge patch that stops or starts it; empty if there is nothing to do.
QJsonObject runningPatch(const QJsonObject &workload, bool runs);
/// A Deployment or Job that is created stopped.
QJsonObject asStopped(const QJsonObject &manifest);
/// Whether a stored workload has run to its end, and so does not start again by itself.
bool hasEnded(const QJsonObject &workload);
/// Changes the template of a workload, or of a patch, so that its pods are replaced.
QJsonObject withRestartStamp(QJsonObject workload, qint64 nowMs);
/// Stopping, and scaling by other tools, record nothing, and must outlast a change.
void keepReplicas(QJsonObject &object, const QJsonObject &running, const Objects &claims);
/// The one of `objects` with the same kind and name; empty if there is none.
QJsonObject twinIn(const Objects &objects, const QJsonObject &object);
/// Why two of its pods must not run at once; empty if they may.
QString singleWriterOf(const QJsonObject &workload, const Objects &claims);

/// The Secrets and ConfigMaps that its variables come from, as KIND/NAME.
QStringList variableSourcesOf(const QJsonObject &workload);
/// The main container's `command` or `args`, with the words that are hidden in a Secret filled in.
QStringList wordsOf(const QJsonObject &workload, const char *field, const Objects &sources);
/// The main container's variables by name, as in `show` with `reveal`.
QMap<QString, QJsonObject> variablesOf(const QJsonObject &workload, const Objects &sources);
/// Sets or unsets variables of the workload at `index`. `source` is the kind of their source.
Result<void> setVariables(
    Objects &objects, qsizetype index, const QString &source,
    const QList<definition::Override> &changes);

/// The volumes of its pod template that a container mounts for writing.
QList<QJsonObject> writtenVolumesOf(const QJsonObject &workload);

} // namespace qd::applications
