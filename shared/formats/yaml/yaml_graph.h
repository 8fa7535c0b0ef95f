// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/yaml/yaml.h"

namespace qd {

/// A YAML document before its aliases are expanded. An alias is the index of the anchored node.
struct YamlGraph {
    struct Node {
        YamlNode::Kind kind = YamlNode::Kind::Scalar;
        QByteArray text;
        QByteArray tag; ///< empty if the node has none
        bool isPlain = false;
        int line = 0;
        std::vector<size_t> children; ///< of a map: keys and values in turn
    };
    std::vector<Node> nodes; ///< the root comes first; empty if there is no document
};

/// Reads the first document. Stops as soon as the document, with its aliases expanded, would exceed
/// a limit below. An alias refers to the latest preceding anchor of its name.
tl::expected<YamlGraph, YamlError> composeYaml(const QByteArray &text);

inline constexpr qsizetype kMaxYamlNodes = 100'000;
inline constexpr qsizetype kMaxYamlDepth = 100;
inline constexpr qsizetype kMaxYamlTextBytes = 32 << 20;
inline constexpr qsizetype kMaxYamlTagDirectives = 100;

} // namespace qd
