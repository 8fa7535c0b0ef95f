// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/client/key_mirror.h"

#include "shared/base/string_utils.h"

namespace qd::store {
namespace {

Mirror::Callbacks keyCallbacks(const QString &root, const KeyMirror::Handlers &handlers)
{
    const auto reset = [root, handlers](const Node *listing) {
        handlers.remove(root);
        if (listing)
            forEachNode(*listing, handlers.put);
        if (handlers.changed)
            handlers.changed();
    };
    const auto changed = [root, handlers](const Event &event) {
        if (isRemoval(event))
            handlers.remove(isAtOrBelow(root, event.node.key) ? root : event.node.key);
        else
            forEachNode(event.node, handlers.put);
        if (handlers.changed)
            handlers.changed();
    };
    return {reset, changed, {}};
}

} // namespace

void forEachNode(const Node &node, const NodeHandler &visit)
{
    visit(node);
    for (const Node &child : node.children)
        forEachNode(child, visit);
}

bool isAtOrBelow(const QString &key, const QString &directory)
{
    return isPathWithin(key, directory);
}

KeyMirror::KeyMirror(StoreClient &store, const QString &root, const Handlers &handlers)
    : Mirror(store, {.key = root}, keyCallbacks(root, handlers))
{
}

} // namespace qd::store
