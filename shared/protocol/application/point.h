// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"
#include "shared/protocol/application/revisions.h"

/// What an application becomes when it goes to a point of its history. Pure.
///
/// A point is a revision and a state of the data. Not all parts of the record go back with it:
///
///                        to the revision     to the data alone
///     source, settings   the point's         today's
///     secrets            the point's         the point's, as settings
///     replicas           today's             today's
///     restrictions       today's, and the point's that no command has ended since
///     tasks, Git source  today's; a task follows its service to the point's name for it
namespace qd::definition {

/// A revision, and its definition.
struct Version {
    Definition definition;
    Objects objects; ///< as they ran
};
/// Of the first revision; see definitionIn().
Result<Version> versionIn(const QList<deploy::Revision> &history);

/// What the version gives the workload, even if it was recorded while that was stopped.
qint64 definedReplicasOf(const Version &version, const QJsonObject &workload);

struct Destination : Version {
    QStringList notes = {}; ///< what does not simply follow from the command
};

Result<Destination> toVersion(const Version &point, const Version &today);
/// `writer` has written the data that returns to these claims.
Result<Destination> toData(const Version &writer, const Version &today, const QStringList &claims);
/// A sentence if `next` would run data of `writer` with other secrets. `claims` get other data.
QStringList
secretWarnings(const Version &writer, const Version &next, const QStringList &claims = {});
/// The same, but only across a rename. A plan shows a renamed service as a new one, and so does not
/// compare its variables.
QStringList renamedSecretWarnings(const Version &writer, const Version &next);

/// The objects of `version`, with only the differences that `changed` makes. So a newer way of
/// rendering restarts nothing.
Result<Objects> rerender(const Version &version, const Definition &changed);

} // namespace qd::definition
