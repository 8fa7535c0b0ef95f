// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/kube/kubelet/engine/token_schedule.h"

#include <QHash>

/// What a pod reads from other objects and from itself: variables, files and credentials. Error
/// messages have the kubelet's wording and contain no values.
namespace qd::kube::kubelet {

inline constexpr qsizetype kMaxEnvironmentBytes = 2 << 20;

struct PodInputs {
    const State &state;
    QJsonObject pod;
    QString hostIp;
    QString podIp;
    Tokens tokens = {};
    /// Used while `state` lacks the `kubernetes` Service. Empty: its place in the Service range.
    QString apiAddress = {};
};

using Variables = QHash<QString, QString>;

/// Replaces $(NAME) and "$$". Unknown references stay. It stops a little above the limit of the
/// environment, because each reference can multiply the size.
QString expandVariables(const QString &text, const Variables &variables);

/// Service variables, envFrom and env.
Result<Variables> containerVariables(const PodInputs &inputs, const QJsonObject &container);

struct FileAccess {
    int mode = 0;
    quint32 user = 0;
    quint32 group = 0;
};

struct ProjectedFile {
    QByteArray content;
    int mode = 0;
    qint64 owner = -1; ///< a user ID; negative: root
    /// Of a Compose service's files. It prevails, and changes in place: a new version of the volume
    /// would empty the directories that a running container has mounted.
    std::optional<FileAccess> access = {};
    bool isDirectory = false;
};
/// By relative path.
using ProjectedFiles = QMap<QString, ProjectedFile>;

/// Whether the volume is of the type configMap, secret, downwardAPI or projected.
bool isProjected(const QJsonObject &volume);
Result<ProjectedFiles> projectVolume(const PodInputs &inputs, const QJsonObject &volume);
/// Not empty, not absolute, and without NUL or a component "..".
bool isContainedPath(const QString &path);

/// Each registry pattern with its "USER:PASSWORD" in Base64, in the order of the pod's
/// imagePullSecrets that exist.
QList<std::pair<QString, QString>> pullCredentials(const PodInputs &inputs);

/// The ConfigMaps and Secrets that containerVariables() may read.
QList<Key> referencedByVariables(const QJsonObject &pod, const QJsonObject &container);
/// The ConfigMaps and Secrets that the functions above may read, and the pod's claims.
QList<Key> referencedObjects(const QJsonObject &pod);

} // namespace qd::kube::kubelet
