// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"
#include "shared/formats/kube/pod_fault.h"

#include <QMap>

namespace qd::deploy {

inline const QString kInstanceLabel = QStringLiteral("app.kubernetes.io/instance");
inline const QString kOwnerAnnotation = QStringLiteral("app.quarterdeck/owner");
inline const QString kSourceAnnotation = QStringLiteral("app.quarterdeck/source");
inline constexpr qsizetype kMaxObjects = 1000;

struct Application {
    QString ns; ///< created if it is missing; the default of the objects
    QString name;
    QString source;              ///< "form", "compose", "manifests" or "helm"
    QList<QJsonObject> objects;  ///< they get kInstanceLabel unless they have one
    QJsonObject input = {};      ///< the fields of the Deploy dialog, to edit it again
    QString note = {};           ///< describes the revision; by default, its images do
    kube::StringMap images = {}; ///< the pins that a revision ran, by imageKey()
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
    int baseRevision = 0;            ///< the newest one at the time of planning
    QString replaces = {};           ///< a sentence, if the application exists already
    kube::StringMap takenHosts = {}; ///< those of the warnings that name a taken host, by host
};

struct Status {
    /// In the order of severity. Failing may still recover; Failed is final.
    enum State { Done, Waiting, Failing, Failed };
    State state = Done;
    QString text;

    bool operator==(const Status &) const = default;
};

/// "Deployment/web"
QString nameOf(const QJsonObject &object);
/// "NAMESPACE/NAME" of the application or Helm release that has deployed it; otherwise empty.
QString ownerOf(const QJsonObject &object);
/// Whether a stored object is ready, judged by itself.
Status statusOf(const QJsonObject &object);
/// Distinguishes the manifests of one application.
QString identityOf(const QJsonObject &manifest, const QString &defaultNs = {});

/// The pod template of a workload, or a pod itself; empty for any other object.
QJsonObject podOf(const QJsonObject &object);
/// With the init containers.
QList<QJsonObject> containersOf(const QJsonObject &pod);
QList<QJsonObject> containerStatusesOf(const QJsonObject &pod);
/// The data that a workload or a pod mounts for writing: "CLAIM/SUBPATH", or a node's path. Sorted.
QStringList writtenDataOf(const QJsonObject &object);
/// Whether both write some of the same data.
bool sharesWrittenData(const QJsonObject &one, const QJsonObject &other);
/// Why the container's last run has ended.
QString exitText(const kube::ContainerView &container);
/// Like statusOf(), with the cause from the workload's pods.
Status statusWithPods(const QJsonObject &object, const QList<QJsonObject> &pods);

/// As podOf(), but empty for a bare pod.
QJsonObject templateOf(const QJsonObject &workload);
/// The path of the annotations of a workload's pod template.
const char *templateAnnotationsPath(const QJsonObject &workload);
QString imageKey(const QJsonObject &workload, const QString &image);
/// Replaces the pins in a workload's template with those that `images` has for it.
void pinImages(QJsonObject &workload, const kube::StringMap &images);

QJsonObject toJson(const Application &application);
/// Without the namespace and the name.
Application applicationFrom(const QJsonObject &json);
QJsonObject encodeRevision(const Application &application, int number);
/// On a revision's Secret.
inline constexpr const char *kBackupAnnotation = "app.quarterdeck/backup";
/// Likewise: the ID of the deployment that has recorded it.
inline constexpr const char *kDeploymentAnnotation = "app.quarterdeck/deployment";
/// Likewise: when it was recorded, in milliseconds since 1970. Unlike the Secret's own time, it
/// outlasts a restore.
inline constexpr const char *kRecordedAnnotation = "app.quarterdeck/recorded";
/// Likewise, followed by the ID of a restore: when that replaced the data that this revision had.
inline constexpr const char *kReplacedPrefix = "app.quarterdeck/replaced.";
/// On the newest revision, once a removal has begun. The trash then keeps what is deleted together,
/// however long that takes and whatever the clocks do.
inline constexpr const char *kRemovingAnnotation = "app.quarterdeck/removing";

} // namespace qd::deploy
