// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/trash/engine/entries.h"

namespace qd::trash {

/// The "NAMESPACE/NAME" under which a workload without an owning application is listed.
using WorkloadNamer = std::function<QString(const Deleted &workload)>;

/// The applications in an entry, each as an entry of its own. One command can delete several, also
/// with their namespace. An object that belongs to none of them is part of each, so that it comes
/// back with the first. Pure.
QList<Entry> applicationsOf(const Entry &entry, const WorkloadNamer &nameOf);

/// 0 unless it is the Secret of a revision.
int revisionNumberOf(const Deleted &record);
/// The revision that ran until the application was removed. None if the records have only revisions
/// that a deployment has pruned.
std::optional<Deleted> lastRevisionOf(
    const kube::State &state, const Contents &contents, const QList<Deleted> &records,
    const QString &application);

using ObjectLoader = std::function<Result<kube::ObjectPtr>(const QString &uid)>;
/// The times of deletions only suggest what belongs together. For an application, its record
/// decides:
///
/// - If it is not deployed, exactly the objects of its last revision return. So what an update had
///   just deleted stays deleted, and a service that the removal has stopped early is included.
/// - If it is deployed, it gets no earlier history, no further route, and no second writer.
///
/// Changes `objects` and `skipped`. Pure.
Result<Restore> followRecords(
    const kube::State &state, const Contents &contents, Restore restore, const ObjectLoader &load);

} // namespace qd::trash
