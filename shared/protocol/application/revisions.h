// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"

#include <QDateTime>

namespace qd::deploy {

inline constexpr qsizetype kMaxRevisions = 10;
inline constexpr qsizetype kMaxRevisionBytes = 32 << 20; ///< uncompressed

struct Revision {
    int number = 0;
    QDateTime time;
    Application application;
    QJsonObject record;    ///< the Secret or ReplicaSet that holds it
    QString backup = {};   ///< the ID of the one that was taken just before it
    qint64 restoredMs = 0; ///< when it came back from the trash or a backup

    /// Numbers start again after a removal, but this is never used twice.
    QString id() const
    {
        return kube::valueAt(record, "metadata.uid").toString(QString::number(number));
    }
};

/// The objects of YAML or JSON documents, with each List expanded.
Result<QList<QJsonObject>> parseManifests(const QByteArray &text);
/// Reads a Secret of encodeRevision(), or one of Helm's.
Result<Revision> decodeRevision(const QJsonObject &secret);
/// Reads a release as Helm stores and prints it.
Result<Application> decodeRelease(const QJsonObject &release);

/// With the times of `record`.
Revision revisionIn(const QJsonObject &record, const QString &number, const Application &content);
/// The pod template of a ReplicaSet, as a revision of its Deployment.
Revision templateRevision(const QJsonObject &replicaSet, Application content);
/// The revision with that ID, followed by its predecessors. Empty if it is no longer stored.
QList<Revision> historyFrom(const QList<Revision> &all, const QString &id);
/// The one that ran at that time, and so wrote the data of that time. Its number is 0 if there is
/// none. Of two with the same time, the earlier in the list counts.
Revision revisionAt(const QList<Revision> &all, qint64 ms);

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
