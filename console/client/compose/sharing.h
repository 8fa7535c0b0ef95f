// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/workload.h"

/// Decides which volumes and directories are another project's.
///
/// Data never changes its place: what the project holds stays its own, and what it has borrowed
/// stays borrowed. Only a volume or directory that is new to the project looks for a holder.
namespace qd::compose {

/// Adds the link `claim` and returns true if another project holds this top-level volume.
bool borrowVolume(Workload &workload, const Value &source, const QString &claim);

struct BorrowedDirectory {
    QString link;
    QString path; ///< in the holder
};
/// The parts of a local directory that other projects hold, by their paths below it, such as "/tv".
/// The empty path is the whole directory. It adds their links.
std::map<QString, BorrowedDirectory> borrowDirectories(Workload &workload, const Value &source);

/// Whether the project's own claim may have files at this path. It needs Options::host.
bool mayHold(const Context &context, const QString &path);
/// Whether another project mounts this directory of the project's claim, or a part of it.
bool isLent(const Context &context, const QString &path);

/// Warns if another project mounts this directory, and no claim can give both the same files.
void warnOfUnshared(Workload &workload, const Value &source, bool isWritten);
/// The node whose disk has the project's directories; empty if the cluster has copies.
QString inPlaceNodeOf(Context &context);

/// After a service's mounts: rejects it if borrowed data is on another node than its other data.
void placeWithHolders(Workload &workload);
/// After all services: records on the claims what later conversions need to know.
void annotateClaims(Context &context, const Survey &survey, const Value &model);

} // namespace qd::compose
