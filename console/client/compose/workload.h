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
    QSet<QString> lenders; ///< services that another one names in `volumes_from`
    QMap<QString, QStringList> linkAliases;
    QMap<QString, int> volumeMounts;
    QSet<QString> writablePaths;
    qint64 secretBytes = 0; ///< of bind mounts
    bool hasNodeData = false;
    bool hasFullHostnames = false;
    QString inPlaceNode;     ///< see composepod::kInPlace
    std::set<QString> taken; ///< the names of objects and the published ports so far
    std::map<QString, QString> claimOwners;
    std::map<QString, const Value *> replicatedClaims; ///< with their definitions in the model
    std::map<QString, QString> converted;

    /// A directory that another project holds.
    struct Loan {
        QString holder; ///< NAMESPACE/NAME
        QString path;   ///< in the holder
    };
    std::map<QString, Loan> loans;      ///< by projectPath()
    std::map<QString, QString> holders; ///< by the name of their links
    Variables directories;              ///< the local ones in the project's claim, by projectPath()
    QString beside;                     ///< a holder whose node that claim needs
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
    QJsonObject options = {};     ///< see composepod::kOptions
    QJsonObject fileAccess = {};  ///< see composepod::kFileAccess
    QJsonObject unshared = {};    ///< see composepod::kUnshared
    QJsonObject hiddenWords = {}; ///< the data of their Secret; see kHiddenWordPrefix

    QJsonObject labels() const
    {
        return {{kProjectLabel, context.project.name}, {kServiceLabel, name}};
    }
    void addObject(const QString &kind, const QString &id, QJsonObject object);
    /// Returns its name. A change of the data replaces the pods.
    QString addSecret(const QString &suffix, const QJsonObject &data, QJsonObject secret = {});
    /// The top-level definition of a volume, network, secret or config.
    const Value &definition(const QString &section, const Value &reference);
};

void append(QJsonObject &object, std::string_view path, const QJsonValue &value);
QString jsonText(const QJsonObject &object);

void convertContainer(Workload &workload);
/// An entry of `security_opt`.
void convertSecurityOption(Workload &workload, const Value &option);
/// `post_start` and `pre_stop`. It follows convertContainer().
void convertHooks(Workload &workload);
/// `deploy.placement`. It follows convertStorage().
void convertPlacement(Workload &workload);
/// Kubernetes' name for an architecture, such as amd64 for x86_64. Other text stays as it is.
QString architectureName(const QString &name);
/// Returns the name of the image.
QString convertBuild(Workload &workload);
/// Whether the services get a `hostname` that is no DNS label as it is written.
bool usesFullHostnames(Context &context, const Value &model);
void convertNetwork(Workload &workload);
/// Devices, limits and placement. It precedes convertStorage().
void convertNodeAccess(Workload &workload);
/// Turns the Traefik labels of all services into Ingresses.
void convertRoutes(Context &context, Survey &survey, const Value &model);
/// The service whose network this one uses: itself, unless `network_mode` names another.
QString networkOwnerOf(const Value &model, QString key);
/// Returns the name of the pod's volume.
QString addProjectClaim(Workload &workload);
/// The platform and GPUs.
void convertHardware(Workload &workload);
/// Turns the mounts of volumes whose `driver_opts` bind a directory into bind mounts.
void resolveBoundVolumes(Context &context, Value &model);
/// Returns the name of the pod's volume; empty if this top-level volume is an ordinary claim.
QString addDriverVolume(Workload &workload, const Value &source);
/// The source of the pod's next volume, a tmpfs with these mount options.
QJsonObject tmpfsSource(Workload &workload, const Value &at, const QStringList &options);
void convertStorage(Workload &workload);
/// After all services: keeps the claims on their node whose services depend on a path there.
void pinClaims(Context &context, const Survey &survey);
/// The place of a local path in the project's claim; empty for a path on the node.
QString projectPath(const Context &context, const Value &source);

} // namespace qd::compose
