// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/engine/sources.h"

/// Divides the space of the stored records between the namespaces. Where they want more than there
/// is, the largest are cut to one common size, and the others lose nothing.
namespace qd::ingress {

/// The same sources, without the routes and TLS entries beyond their namespace's share.
QList<Source> withinShares(QList<Source> sources);

/// The `previous` hosts that their namespace still asks for, but not in the `admitted` sources.
/// They stay reserved, so that filling the table is no way to take a host.
Owners
reservedHosts(const QList<Source> &sources, const QList<Source> &admitted, const Owners &previous);

} // namespace qd::ingress
