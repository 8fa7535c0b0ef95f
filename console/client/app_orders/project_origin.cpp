// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/project_origin.h"

#include "shared/formats/kube/json.h"

#include <QFileInfo>
#include <QSet>

namespace qd::deploy {
namespace {

const QString kOriginAnnotation = QStringLiteral("quarterdeck/project-directory");

/// What the cluster has under a project's name.
struct Deployed {
    QSet<QString> services;
    QString directory;   ///< empty if 0.2 has deployed it
    bool isDown = false; ///< only claims remain, and each names one of its services
};

/// A project may have moved, or come from another checkout, so its directory alone does not decide.
bool isAnotherProject(const Deployed &deployed, const compose::Project &project)
{
    if (project.mountsDirectories && QFileInfo(deployed.directory).isDir())
        return true;
    const QSet<QString> own(project.services.begin(), project.services.end());
    if (own.isEmpty() || own.contains(deployed.services))
        return false;
    if (deployed.isDown)
        return !own.intersects(deployed.services);
    return !deployed.directory.isEmpty() || !deployed.services.contains(own);
}

} // namespace

void setOrigin(QList<QJsonObject> &objects, const QString &directory)
{
    for (QJsonObject &object : objects) {
        const QString kind = kube::stringAt(object, "kind");
        if (!directory.isEmpty() && (kind == u"Service" || kind == claimResource().kindName))
            kube::setEntry(object, "metadata.annotations", kOriginAnnotation, directory);
    }
}

QString originOf(const QList<QJsonObject> &objects)
{
    for (const QJsonObject &object : objects) {
        if (QString directory = kube::annotationOf(object, kOriginAnnotation); !directory.isEmpty())
            return directory;
    }
    return {};
}

Task<QStringList> checkOrigin(kubeclient::Client client, compose::Project project)
{
    if (!project.isNamedByDirectory)
        co_return QStringList();
    const Application app{project.ns, project.name, "compose"};
    auto stored = co_await ownedObjects(client, app, kube::resourceOf(kube::Kind::Service));
    Deployed deployed{.isDown = stored && stored->isEmpty()};
    if (deployed.isDown)
        stored = co_await ownedObjects(client, app, claimResource());
    QD_CO_TRY(stored);
    for (const QJsonObject &object : std::as_const(*stored)) {
        const QString directory = kube::annotationOf(object, kOriginAnnotation);
        if (QFileInfo(directory) == QFileInfo(project.directory))
            co_return QStringList();
        if (!directory.isEmpty())
            deployed.directory = directory;
        deployed.services += kube::stringMapAt(object, "metadata.labels")[compose::kServiceLabel];
    }
    deployed.services.remove({});
    if (!isAnotherProject(deployed, project)) {
        QStringList warnings;
        if (QFileInfo(deployed.directory).isDir())
            warnings += "The project " + project.name + " was deployed from " + deployed.directory +
                        ". This changes its services and uses its volumes; if it is another "
                        "project, give this one its own name with -p";
        co_return warnings;
    }
    QStringList services = deployed.services.values();
    services.sort();
    const QString from = deployed.directory.isEmpty() ? QString() : " from " + deployed.directory;
    co_return fail(
        code::conflict,
        QStringLiteral(
            "Another project named %1 was deployed%2, with the services %3. Give this one "
            "its own name, with \"name:\" in its file or with -p. If it is the same project, "
            "give the name %1 explicitly")
            .arg(project.name, from, services.join(", ")));
}

} // namespace qd::deploy
