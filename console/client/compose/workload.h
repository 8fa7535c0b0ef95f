// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/loader.h"
#include "shared/formats/kube/json.h"

#include <set>

/// From the model to objects.
namespace qd::compose {

/// What the conversion of one service needs to know about the others.
struct Survey {
    QSet<QString> awaited; ///< services that another one waits for to complete
    QSet<QString> needed;  ///< services that another one depends on in any way
    QSet<QString> checked; ///< services that another one waits for to be healthy
    QMap<QString, QStringList> linkAliases;
    QMap<QString, int> volumeMounts;
    QSet<QString> writablePaths;
    qint64 secretBytes = 0; ///< of bind mounts
    bool hasNodeData = false;
    std::set<QString> taken; ///< the names of objects and the published ports so far
    std::map<QString, QString> claimOwners;
    std::map<QString, QString> converted;
};

/// One service while it is converted.
struct Workload {
    Context &context;
    Survey &survey;
    const Value &model;
    const Value &service;
    QString key;  ///< in the file
    QString name; ///< of its objects
    QJsonObject pod;
    QJsonObject container;
    QJsonObject annotations;                ///< of the pod
    std::map<QString, QJsonObject> volumes; ///< by name
    std::map<QString, QJsonObject> mounts;  ///< by target
    QStringList filledPaths;                ///< the targets that receive the image's files
    QJsonObject uploads;
    QJsonArray uploadItems;
    qsizetype uploadedBytes = 0;
    QJsonObject options = {}; ///< see composepod::kOptions

    QJsonObject labels() const
    {
        return {{kProjectLabel, context.project.name}, {kServiceLabel, name}};
    }
    void addObject(const QString &kind, const QString &id, QJsonObject object);
    /// Returns its name. A change of the data replaces the pods.
    QString addSecret(const QString &suffix, const QJsonObject &data);
    /// The top-level definition of a volume, network, secret or config.
    const Value &definition(const QString &section, const Value &reference);
};

void append(QJsonObject &object, std::string_view path, const QJsonValue &value);

void convertContainer(Workload &workload);
/// Returns the name of the image.
QString convertBuild(Workload &workload);
void convertNetwork(Workload &workload);
/// Devices, limits and placement. It precedes convertStorage().
void convertNodeAccess(Workload &workload);
/// Turns the Traefik labels of all services into Ingresses.
void convertRoutes(Context &context, Survey &survey, const Value &model);
/// The service whose network this one uses: itself, unless `network_mode` names another.
QString networkOwnerOf(const Value &model, QString key);
/// Returns the name of the pod's volume.
QString addProjectClaim(Workload &workload);
void convertStorage(Workload &workload);
/// The place of a local path in the project's claim; empty for a path on the node.
QString projectPath(const Context &context, const Value &source);

} // namespace qd::compose
