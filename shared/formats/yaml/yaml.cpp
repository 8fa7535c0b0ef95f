// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/yaml/yaml.h"

#include "shared/formats/yaml/yaml_graph.h"

#include <QRegularExpression>
#include <QSet>
#include <algorithm>
#include <iterator>
#include <optional>

namespace qd {

namespace {

YamlNode::Guess guessOf(const QByteArray &plain)
{
    static const QSet<QByteArray> booleans{
        "y", "Y", "yes", "Yes", "YES", "true",  "True",  "TRUE",  "on",  "On",  "ON",
        "n", "N", "no",  "No",  "NO",  "false", "False", "FALSE", "off", "Off", "OFF"};
    if (booleans.contains(plain))
        return YamlNode::Guess::Boolean;
    if (plain.isEmpty() || !QByteArrayView("0123456789+-.").contains(plain.front()))
        return YamlNode::Guess::Text;
    static const QRegularExpression integer(
        QStringLiteral("^[-+]?(0b[01_]+|0x[0-9a-fA-F_]+|[0-9][0-9_]*)$"));
    static const QRegularExpression real(
        QStringLiteral("^[-+]?([0-9][0-9_]*+\\.?[0-9_]*+|\\.[0-9_]++)([eE][-+]?[0-9]+)?$"));
    const QString text = QString::fromUtf8(plain);
    if (integer.match(text).hasMatch()) {
        bool fits = false;
        (void)QString(text).remove(u'_').toLongLong(&fits, 0); // 0: as in C, 0x and octal, too
        return fits ? YamlNode::Guess::Integer : YamlNode::Guess::Real;
    }
    return real.match(text).hasMatch() ? YamlNode::Guess::Real : YamlNode::Guess::Text;
}

bool isNull(const QByteArray &plain)
{
    return plain.isEmpty() || plain == "~" || plain == "null" || plain == "Null" || plain == "NULL";
}

/// Expands a graph into a tree.
class Builder {
public:
    explicit Builder(const YamlGraph &graph)
        : m_graph(graph)
    {
    }
    YamlNode node(size_t index);
    const std::optional<YamlError> &error() const { return m_error; }

private:
    YamlNode scalar(const YamlGraph::Node &source);
    YamlNode map(const YamlGraph::Node &source);

    const YamlGraph &m_graph;
    std::optional<YamlError> m_error;
};

/// Whether the text of a scalar decides its type. A tag such as !!str overrides the quoting style.
bool isResolvedByText(const YamlGraph::Node &scalar)
{
    static const QSet<QByteArray> typed{
        "tag:yaml.org,2002:null", "tag:yaml.org,2002:bool", "tag:yaml.org,2002:int",
        "tag:yaml.org,2002:float"};
    if (scalar.tag == "tag:yaml.org,2002:str" || scalar.tag == "!")
        return false;
    return scalar.isPlain || typed.contains(scalar.tag);
}

YamlNode Builder::scalar(const YamlGraph::Node &source)
{
    YamlNode out;
    out.kind = YamlNode::Kind::Scalar;
    out.text = source.text;
    if (source.tag == "tag:yaml.org,2002:binary") {
        const auto decoded = QByteArray::fromBase64Encoding(
            QByteArray(out.text).replace("\n", "").replace(" ", ""),
            QByteArray::AbortOnBase64DecodingErrors);
        if (decoded)
            out.text = *decoded;
        else if (!m_error)
            m_error = {source.line, QStringLiteral("!!binary value contains invalid base64 data")};
    } else if (isResolvedByText(source)) {
        if (isNull(out.text))
            out.kind = YamlNode::Kind::Nothing;
        else
            out.guess = guessOf(out.text);
    }
    return out;
}

/// "<<" merges a map or a list of maps. The last of equal keys wins, so merged maps are placed in
/// reverse order, before the map's own keys.
YamlNode Builder::map(const YamlGraph::Node &source)
{
    std::vector<YamlNode> parts(1);
    for (size_t i = 0; i + 1 < source.children.size(); i += 2) {
        const YamlNode key = node(source.children[i]);
        YamlNode value = node(source.children[i + 1]);
        if (key.text != "<<") {
            value.line = key.line;
            parts.front().keys.append(QString::fromUtf8(key.text).replace(u'-', u'_'));
            parts.front().items.push_back(std::move(value));
        } else if (value.kind == YamlNode::Kind::List) {
            std::move(value.items.begin(), value.items.end(), std::back_inserter(parts));
        } else {
            parts.push_back(std::move(value));
        }
    }
    YamlNode out;
    out.kind = YamlNode::Kind::Map;
    for (auto part = parts.rbegin(); part != parts.rend(); ++part) {
        if (part->kind == YamlNode::Kind::List) {
            if (!m_error)
                m_error = {
                    part->line,
                    QStringLiteral("map merge requires map or sequence of maps as the value")};
        } else if (out.items.empty()) {
            out.keys = std::move(part->keys);
            out.items = std::move(part->items);
        } else {
            out.keys += part->keys;
            std::move(part->items.begin(), part->items.end(), std::back_inserter(out.items));
        }
    }
    return out;
}

YamlNode Builder::node(size_t index)
{
    const YamlGraph::Node &source = m_graph.nodes[index];
    YamlNode out;
    if (source.kind == YamlNode::Kind::Scalar) {
        out = scalar(source);
    } else if (source.kind == YamlNode::Kind::Map) {
        out = map(source);
    } else {
        out.kind = YamlNode::Kind::List;
        out.items.reserve(source.children.size());
        for (const size_t item : source.children)
            out.items.push_back(node(item));
    }
    out.line = source.line;
    return out;
}

} // namespace

const YamlNode *YamlNode::find(const QString &key) const
{
    const qsizetype at = keys.lastIndexOf(key);
    return at < 0 ? nullptr : &items.at(size_t(at));
}

const YamlNode *child(const YamlNode *node, const char *key)
{
    return node == nullptr ? nullptr : node->find(QString::fromLatin1(key));
}

bool isYamlTrue(const QByteArray &word)
{
    static const QSet<QByteArray> words{"y", "yes", "true", "on"};
    return words.contains(word.toLower());
}

tl::expected<YamlNode, YamlError> readYaml(const QByteArray &text)
{
    const auto graph = composeYaml(text);
    if (!graph)
        return tl::unexpected(graph.error());
    if (graph->nodes.empty())
        return YamlNode{};
    Builder builder(*graph);
    YamlNode root = builder.node(0);
    if (builder.error())
        return tl::unexpected(*builder.error());
    return root;
}

} // namespace qd
