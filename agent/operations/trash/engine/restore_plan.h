// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/trash/engine/records.h"

/// Decides what a restore brings back. Pure.
namespace qd::trash {

/// Whether its node is about to move a released volume to the trash. Finalizers prevent that, and
/// so do outdated copies on nodes of the cluster.
bool awaitsNode(const kube::State &state, const kube::Object &volume);

/// The volume of a deleted claim, if only its fenced copies keep it out of the trash, from where it
/// could replace the data of a new claim. Null otherwise, and while a node with a copy is down.
kube::ObjectPtr volumeToPrune(const kube::State &state, const Deleted &claim);

/// The requested objects, with the deleted ones that they need or own.
QList<Deleted>
objectsToRestore(const kube::State &state, const Contents &contents, const Restore &restore);

/// Completes a request with its objects and directories. Fails with code::conflict while it has to
/// wait for the deletion to end, and with code::badInput if it needs the user's decision.
Result<Restore> planRestore(const kube::State &state, const Contents &contents, Restore restore);

/// The volume for an item's directory on that node, reserved for its claim. The item's ID is the ID
/// of the copy.
kube::ObjectPtr volumeFor(const NodeItem &source, const QString &nodeName);
/// The claim of an item whose own claim is not in the trash.
kube::ObjectPtr claimFor(const Item &item);

} // namespace qd::trash
