// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/history.h"

#include <memory>
#include <tuple>

namespace qd::kv {

/// Finds the ranges that contain a key, in logarithmic time for each one found.
///
/// An AVL tree ordered by the ranges' starts, in which each node knows the greatest end below it.
/// `Item` has a unique `id` and a `range` with an end; neither may change while it is in the index.
template <class Item>
class RangeIndex {
public:
    void insert(Item &item) { insertAt(m_root, item); }
    /// The item must be in the index.
    void erase(const Item &item) { eraseAt(m_root, item); }
    /// `visit` must not change the index.
    template <class Visit>
    void forEachContaining(std::string_view key, const Visit &visit) const
    {
        search(m_root.get(), key, visit);
    }

private:
    struct Node;
    using Link = std::unique_ptr<Node>;
    struct Node {
        Item *item = nullptr;
        std::array<Link, 2> children = {};
        const KeyRange *furthest = nullptr; ///< the range of this subtree that ends last
        int height = 1;
    };

    static int heightOf(const Link &node) { return node ? node->height : 0; }
    static size_t sideOf(const Item &item, const Node &node)
    {
        return std::tie(item.range.key, item.id) > std::tie(node.item->range.key, node.item->id);
    }
    static bool endsAfter(const KeyRange &range, std::string_view key)
    {
        return range.isOpen() || key < range.end;
    }

    static void summarize(Node &node)
    {
        node.height = 1 + std::max(heightOf(node.children[0]), heightOf(node.children[1]));
        node.furthest = &node.item->range;
        for (const Link &child : node.children) {
            if (child && !node.furthest->isOpen() &&
                endsAfter(*child->furthest, node.furthest->end))
                node.furthest = child->furthest;
        }
    }
    /// Makes the child on `side` the root of the subtree.
    static void rotate(Link &root, size_t side)
    {
        Link child = std::move(root->children[side]);
        root->children[side] = std::move(child->children[1 - side]);
        summarize(*root);
        child->children[1 - side] = std::move(root);
        root = std::move(child);
        summarize(*root);
    }
    static void rebalance(Link &root)
    {
        const int lean = heightOf(root->children[1]) - heightOf(root->children[0]);
        if (std::abs(lean) < 2)
            return summarize(*root);
        const size_t side = lean > 0;
        Link &child = root->children[side];
        if (heightOf(child->children[1 - side]) > heightOf(child->children[side]))
            rotate(child, 1 - side);
        rotate(root, side);
    }

    static void insertAt(Link &root, Item &item)
    {
        if (root)
            insertAt(root->children[sideOf(item, *root)], item);
        else
            root = std::make_unique<Node>(Node{&item});
        rebalance(root);
    }
    static void eraseAt(Link &root, const Item &item)
    {
        auto &[left, right] = root->children;
        if (root->item != &item) {
            eraseAt(root->children[sideOf(item, *root)], item);
        } else if (left && right) {
            const Node *next = right.get();
            while (next->children[0])
                next = next->children[0].get();
            root->item = next->item;
            eraseAt(right, *root->item);
        } else {
            root = Link(std::move(left ? left : right));
            return;
        }
        rebalance(root);
    }

    template <class Visit>
    static void search(const Node *node, std::string_view key, const Visit &visit)
    {
        for (; node && endsAfter(*node->furthest, key); node = node->children[1].get()) {
            search(node->children[0].get(), key, visit);
            if (key < node->item->range.key)
                return;
            if (endsAfter(node->item->range, key))
                visit(*node->item);
        }
    }

    Link m_root;
};

} // namespace qd::kv
