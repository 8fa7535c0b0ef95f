// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/mirror.h"

namespace qd::store {

using NodeHandler = std::function<void(const Node &node)>;

/// Visits the node and everything below it, each directory before its children.
void forEachNode(const Node &node, const NodeHandler &visit);
bool isAtOrBelow(const QString &key, const QString &directory);

/// A Mirror for callers that need not distinguish a listing from a change. It reports a listing as
/// the removal of the root, followed by a put of each node.
class KeyMirror : public Mirror {
public:
    struct Handlers {
        /// A key or a directory was set. Its children are reported separately.
        NodeHandler put;
        /// The key and everything below it are gone. It is never above the root.
        std::function<void(const QString &key)> remove;
        /// Optional. Runs once after each listing and each change.
        std::function<void()> changed = {};
    };

    KeyMirror(StoreClient &store, const QString &root, const Handlers &handlers);
};

} // namespace qd::store
