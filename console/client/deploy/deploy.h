// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"

#include <QDeadlineTimer>

/// Deploys a list of objects as one application. docs/guide/applications.md has the rules.
namespace qd::deploy {

inline const QString kInstanceLabel = QStringLiteral("app.kubernetes.io/instance");
inline const QString kOwnerAnnotation = QStringLiteral("app.quarterdeck/owner");
inline const QString kSourceAnnotation = QStringLiteral("app.quarterdeck/source");
inline constexpr qsizetype kMaxObjects = 1000;

struct Application {
    QString ns; ///< created if it is missing; the default of the objects
    QString name;
    QString source;             ///< "form", "compose", "manifests" or "helm"
    QList<QJsonObject> objects; ///< they get kInstanceLabel unless they have one
    QJsonObject input = {};     ///< the fields of the Deploy dialog, to edit it again
    QString note = {};          ///< describes the revision; by default, its images do
};

struct Change {
    /// Replace: a Job or pod that cannot be updated. Keep: it holds data, but is no longer used.
    enum Action { Create, Update, Replace, Unchanged, Delete, Keep };
    Action action = Create;
    QJsonObject object;      ///< the manifest, or for Delete and Keep the stored object
    QJsonObject before = {}; ///< as stored
    QJsonObject after = {};  ///< the result of the dry run
    bool disowns = false;    ///< with Keep: it no longer belongs to the application
};

struct Plan {
    Application application;
    QList<Change> changes; ///< in the order of execution
    QStringList warnings = {};
    int baseRevision = 0; ///< the newest one at the time of planning
};

/// The data that a removal deletes. It never deletes an external claim: one that the newest
/// revision uses but does not define.
struct Removal {
    bool deletesVolumes = false;
    QStringList keptClaims = {};
    QStringList externalClaims = {}; ///< in addition to those of the revision
};

struct Status {
    /// In the order of severity. Failing may still recover; Failed is final.
    enum State { Done, Waiting, Failing, Failed };
    State state = Done;
    QString text;

    bool operator==(const Status &) const = default;
};

/// Called when the status of an object changes. `object` is its nameOf().
using Progress = std::function<void(const QString &object, const Status &status)>;

/// "Deployment/web"
QString nameOf(const QJsonObject &object);
/// "NAMESPACE/NAME" of the application or Helm release that has deployed it; otherwise empty.
QString ownerOf(const QJsonObject &object);
/// Whether a stored object is ready, judged by itself.
Status statusOf(const QJsonObject &object);
/// Like statusOf(), with the cause from the first 50 pods of a workload that is not ready.
Task<Status> diagnose(kubeclient::Client client, QJsonObject object);

const kube::Resource &claimResource();
/// The stored objects of one type that the application owns in its namespace.
Task<QList<QJsonObject>>
ownedObjects(kubeclient::Client client, Application application, kube::Resource type);

/// Compares with the cluster by a server-side dry run. Writes nothing.
Task<Plan> plan(kubeclient::Client client, Application application);
/// Plans the deletion of the application's objects and revisions; no changes if it has none.
/// `application.objects` names further stored objects to delete.
Task<Plan> planRemoval(kubeclient::Client client, Application application, Removal removal);

/// Executes either plan. It records a revision, and holds an object back until what its annotation
/// quarterdeck/depends-on names is ready.
Task<> apply(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline);
/// Until the applied objects are ready, and the deleted ones and their pods are gone. The error
/// names the object and the cause; its code is code::deadline after a timeout.
Task<>
waitUntilReady(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline);

} // namespace qd::deploy
