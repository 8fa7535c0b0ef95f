// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

/// What commands and health say about the sites of a replicated volume.
namespace qd::volumes {

/// Fails if a replicated volume on `node` would need its second copy in another site.
Result<void> checkSiteHasPeer(const kube::State &state, const QString &node);
/// A warning if the two nodes of a volume are in different sites; otherwise empty. That follows a
/// move between sites, or turning the mesh on. Such copies are kept: two are safer than one.
QString siteWarning(const kube::State &state, const QString &node, const QString &peer);

} // namespace qd::volumes
