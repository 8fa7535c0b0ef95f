// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/trash/engine/records.h"

namespace qd::trash {

/// The sorted IDs of the items that our own work may displace, by machine ID.
///
/// A copy is redundant only while another one is known to have all of its writes: a later copy of
/// the same lineage, on a node that is available. That is the volume's current copy, or the one
/// that went to the trash with its claim.
QMap<QString, QStringList> redundantItemsOf(const kube::State &state, const Contents &contents);

} // namespace qd::trash
