// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/paths.h"

/// The mesh's files in a node's state directory.
namespace qd::mesh {

/// All that the tunnel needs, because the store's quorum depends on the tunnel.
struct State {
    Member self;
    QList<Member> peers;
    QList<KnownPath> paths;
    bool hasMoved = false;                    ///< the agent uses its address in the mesh
    std::optional<QString> firstAddress = {}; ///< `self.formerAddress`, once that is cleared
    QD_FIELDS(self, peers, paths, hasMoved, firstAddress)
    bool operator==(const State &) const = default;
};

QString statePath(const QString &stateDirectory);
QString keyPath(const QString &stateDirectory);

/// code::notFound: the node has no tunnel.
Result<State> loadState(const QString &stateDirectory);
Result<void> saveState(const QString &stateDirectory, const State &state);
bool isOnMesh(const QString &stateDirectory);

/// The running agent tries these hosts for the peers that it has lost, for an hour.
Result<void> addHints(const QString &stateDirectory, const QStringList &hosts);
QStringList readHints(const QString &stateDirectory);

} // namespace qd::mesh
