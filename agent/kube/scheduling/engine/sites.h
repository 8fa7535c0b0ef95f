// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

#include <QSet>

/// A site is the nodes of the mesh that share a LAN. The line between two sites is slow and may
/// fail, so an application and the copies of its data stay on one side of it.
namespace qd::kube::scheduling {

/// Each agent on the mesh labels its Node with the site that the mesh has found. The value is empty
/// until then.
inline const QString kFoundSiteLabel = QStringLiteral("quarterdeck/lan");
/// The user's override, as for rented servers in one data centre. It counts only on the mesh.
inline const QString kSiteLabel = QStringLiteral("quarterdeck/site");
inline const QString kJoinSitesAdvice = QStringLiteral(
    "to allow copies in two sites, give their nodes the same label quarterdeck/site");

/// Whether both Nodes are on the mesh, and in different sites. Either may be null.
bool areApart(const ObjectPtr &first, const ObjectPtr &second);

/// The nodes of the mesh whose site has no other node that may hold a copy of a volume. A node that
/// is down still counts, so that an outage does not send new data elsewhere.
QSet<QString> loneNodes(const State &state);

/// Where a pod should run, by node name.
struct SiteNeeds {
    QSet<QString> excluded;  ///< its new replicated volume would get no second copy there
    QSet<QString> preferred; ///< the sites of its application's data, or else the largest ones
    /// The preference outranks the spreading of replicas. It does not in a site of one node, nor
    /// for replicas with data of their own, which protect it by being apart.
    bool isStrong = false;

    static SiteNeeds of(const State &state, const Object &pod);
};

} // namespace qd::kube::scheduling
