// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deploy.h"

#include <QDateTime>

namespace qd::deploy {

inline constexpr qsizetype kMaxRevisions = 10;
inline constexpr qsizetype kMaxRevisionBytes = 32 << 20; ///< uncompressed

struct Revision {
    int number = 0;
    QDateTime time;
    Application application;
    QJsonObject record;  ///< the Secret or ReplicaSet that holds it
    QString backup = {}; ///< the ID of the one that was taken just before it
};

/// The objects of YAML or JSON documents, with each List expanded.
Result<QList<QJsonObject>> parseManifests(const QByteArray &text);
/// Reads a Secret of encodeRevision(), or one of Helm's.
Result<Revision> decodeRevision(const QJsonObject &secret);
/// Reads a release as Helm stores and prints it.
Result<Application> decodeRelease(const QJsonObject &release);

/// Newest first. They are Helm's if that is the source, and for the source "deployment" the pod
/// templates of the Deployment with the application's name.
Task<QList<Revision>> revisions(kubeclient::Client client, Application application);

enum class RevisionFate {
    Unrecorded, ///< its deployment has changed nothing
    Newest,
    Superseded, ///< by a change of a user or a task
    RolledBack, ///< automatically, because it has failed
};
/// Of the first revision after `base` that has this note. The history outlasts a deployment's
/// record, which the next deployment replaces. It is newest first.
RevisionFate fateOf(const QList<Revision> &history, int base, const QString &note);

/// The changes between two lists of manifests.
QList<Change> compare(const QList<QJsonObject> &before, const QList<QJsonObject> &after);
QString imagesOf(const QList<QJsonObject> &objects);

} // namespace qd::deploy
