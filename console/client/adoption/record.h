// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/adoption/docker.h"
#include "shared/protocol/api/wire.h"

/// What a repeated adoption must know of the earlier one. Pure.
namespace qd::adoption {

/// A container as it was before the adoption.
struct Suspended {
    QString name;
    QString restart;
    bool wasRunning = false;
    QString startedAt; ///< while it stays the same, the container has written nothing
    QD_FIELDS(name, restart, wasRunning, startedAt)
};

namespace stage {
inline constexpr QLatin1String kCopying("copying"); ///< the containers may be stopped
inline constexpr QLatin1String kCopied("copied");   ///< the claims have the volumes, or newer data
inline constexpr QLatin1String kFinished("finished");
} // namespace stage

struct Record {
    int version = 1;
    QString stage;               ///< empty: no adoption, or an undone one
    QList<Suspended> containers; ///< dependencies first
    QD_FIELDS(version, stage, containers)
};

/// The ConfigMap. It has no owner, so it outlasts `down`.
QJsonObject encodeRecord(const Record &record, const QString &application);
Result<Record> decodeRecord(const QJsonObject &stored);

/// Whether the containers are the recorded ones, and have been stopped ever since.
bool isUntouched(const Record &record, const QList<DockerContainer> &containers);
/// Gives the containers the restart policies and states that an earlier run has taken from them.
void recall(const Record &record, QList<DockerContainer> &containers);
/// The arguments of the `docker` commands that bring the containers back.
QList<QStringList> revivalOf(const Record &record);

} // namespace qd::adoption
