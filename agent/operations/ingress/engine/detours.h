// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/api/methods/mesh.h"

/// The mesh carries only the addresses of nodes and pods. To reach another machine at another
/// site, such as a NAS, the ingress goes through a gateway: a node on that machine's LAN.
namespace qd::ingress {

/// On a Service: the names of its gateways, separated by commas.
inline constexpr char kViaAnnotation[] = "quarterdeck/via";

struct Detours {
    using Target = std::pair<kube::Key, QString>; ///< a Service, and its server as "IP:PORT"
    /// Their addresses in the mesh, or why none can be chosen.
    std::map<Target, Result<QStringList>> gateways;
    /// The servers whose gateway this node is. None is on a loopback or link-local address.
    QSet<QString> relayed;
};

Detours planDetours(
    const kube::State &state, const QList<api::MeshMember> &members, const QString &ownAddress);

} // namespace qd::ingress
