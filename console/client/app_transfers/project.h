// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deployment.h"
#include "console/client/compose/compose.h"

/// Takes the files and images of a Compose project from this machine to the cluster. The project is
/// converted with Options::transfers. docs/reference/compose-commands.md has the rules.
namespace qd::project {

/// `totalBytes` is 0 if the step has no known size. The function may be empty.
using Progress = std::function<void(const QString &step, qint64 doneBytes, qint64 totalBytes)>;

struct BuildOptions {
    bool always = false;        ///< also if the cluster has an image of the service
    bool dryRun = false;        ///< only use the images that the cluster has
    QStringList services = {};  ///< the names of their objects; empty: all
    QStringList arguments = {}; ///< for the builder, such as --no-cache
    bool forwardsOutput = false;
};

/// Before planning: builds and imports the missing images, and returns the project with their names
/// and further warnings. A service that also names an image stays in Project::builds until it has
/// been built once. `session` outlives the task; a project without builds needs none.
Task<compose::Project>
build(session::Client *session, compose::Project project, BuildOptions options, Progress progress);

/// Before planning: makes a service's template change with the files of Project::watched. One that
/// has none of them here keeps the version that it has in `deployed`.
Task<compose::Project> withFileVersions(compose::Project project, QList<QJsonObject> deployed);

/// A line of a plan, such as "deletes ./media/a.jpg".
struct FileChange {
    QString text;
    bool isLoss = false;
};

/// After planning: what upload() may change. If anything, the plan's claim becomes an update. It
/// reads the local files, and nothing in the cluster.
Task<QList<FileChange>> planFiles(compose::Project project, deploy::Plan *plan);

/// Before applying: uploads the project's files, after creating the plan's namespace and claim.
/// Returns the plan that remains, with only the upload's warnings. After code::unsupported, the
/// cluster cannot receive files: convert the project without Options::transfers, and plan again.
/// A backup that `options` asks for precedes the upload, and is noted there.
Task<deploy::Plan> upload(
    kubeclient::Client client, compose::Project project, deploy::Plan plan, Progress progress,
    deploy::Options *options = nullptr);

struct Copy {
    QString ns;
    QString service; ///< the name of its objects
    QString remote;
    QString local;
    bool isUpload = false;
    bool keepsOwners = false;
    int index = 0; ///< of the replica, from 1; by default all for an upload, otherwise the first
};

/// As `docker compose cp`. Of a service that is not running, it reaches only the volumes.
/// Returns warnings.
Task<QStringList> copy(kubeclient::Client client, Copy request, Progress progress);

/// The names of a service's running pods, sorted. With `index`, only that one, counted from 1.
Task<QStringList> runningPods(kubeclient::Client client, QString ns, QString service, int index);

} // namespace qd::project
