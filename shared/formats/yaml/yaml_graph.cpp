// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/yaml/yaml_graph.h"

#include <QHash>
#include <QRegularExpression>
#include <QScopeGuard>
#include <algorithm>
#include <optional>
#include <yaml.h>

namespace qd {
namespace {

/// It looks like a space, but YAML takes it for a letter. Text from a web page often has some.
constexpr char kNoBreakSpace[] = "\xc2\xa0";
constexpr QLatin1String kNoBreakSpaceProblem("replace the no-break space (U+00A0) with a space");

/// For the first unquoted word of a line: whether it has one in place of the indentation, or of the
/// space after a dash or a key. That is valid YAML, but not the structure that its author sees.
bool hidesStructure(const QByteArray &scalar)
{
    static const QRegularExpression start(QStringLiteral(R"(\A(-|[\w./-]+:)?\xa0)"));
    return scalar.contains(kNoBreakSpace) && start.match(QString::fromUtf8(scalar)).hasMatch();
}

QByteArray bytesOf(const yaml_char_t *text, qsizetype size = -1)
{
    return {reinterpret_cast<const char *>(text), size};
}

YamlError limitError(int line, const QString &limit)
{
    return {
        line, QStringLiteral("the document is too large or too deep"),
        QStringLiteral("the limit is %1").arg(limit)};
}

YamlError syntaxError(const yaml_parser_t &parser, const QByteArray &text)
{
    // For an invalid character, libyaml reports a byte offset instead of a line.
    const bool hasOffset = parser.error == YAML_READER_ERROR;
    const auto offset = qsizetype(parser.problem_offset);
    YamlError error{
        hasOffset ? int(text.left(offset).count('\n')) + 1 : int(parser.problem_mark.line) + 1,
        parser.problem != nullptr ? QString::fromUtf8(parser.problem)
                                  : QStringLiteral("the document cannot be read")};

    // The parser may notice it only in the next line.
    const QString decoded = text.contains(kNoBreakSpace) ? QString::fromUtf8(text) : QString();
    for (int line = error.line; line >= std::max(error.line - 1, 1); --line) {
        if (decoded.section(u'\n', line - 1, line - 1).contains(QChar::Nbsp))
            return {line, error.problem + QStringLiteral("; ") + kNoBreakSpaceProblem};
    }
    return error;
}

/// Builds the graph from libyaml's events. libyaml's own loader has no limits, takes quadratic time
/// in the number of anchors and rejects an anchor that is defined twice.
class Composer {
public:
    std::optional<YamlError> take(const yaml_event_t &event);
    YamlGraph release() { return std::move(m_graph); }

private:
    /// The size of a node with its aliases expanded.
    struct Extent {
        qsizetype nodes = 1;
        qsizetype bytes = 0;
        qsizetype depth = 0;
    };

    size_t create(YamlGraph::Node node, const yaml_char_t *anchor);
    void open(YamlNode::Kind kind, const yaml_char_t *anchor, const yaml_char_t *tag);
    void attach(size_t child);
    std::optional<YamlError> takeAlias(const QByteArray &name);
    std::optional<YamlError> checkLimits(qsizetype depthBelow) const;

    YamlGraph m_graph;
    std::vector<Extent> m_extents; ///< parallel to the graph's nodes
    std::vector<size_t> m_open;    ///< the enclosing collections, outermost first
    QHash<QByteArray, size_t> m_anchors;
    qsizetype m_totalNodes = 0;
    qsizetype m_totalBytes = 0;
    int m_line = 0;
    int m_scalarLine = 0; ///< of the latest scalar
};

size_t Composer::create(YamlGraph::Node node, const yaml_char_t *anchor)
{
    const size_t index = m_graph.nodes.size();
    const qsizetype bytes = node.text.size() + node.tag.size();
    node.line = m_line;
    m_graph.nodes.push_back(std::move(node));
    m_extents.push_back({1, bytes, 0});
    ++m_totalNodes;
    m_totalBytes += bytes;
    if (anchor != nullptr)
        m_anchors.insert(bytesOf(anchor), index);
    return index;
}

void Composer::open(YamlNode::Kind kind, const yaml_char_t *anchor, const yaml_char_t *tag)
{
    m_open.push_back(create({.kind = kind, .tag = bytesOf(tag)}, anchor));
}

void Composer::attach(size_t child)
{
    if (m_open.empty())
        return;
    m_graph.nodes[m_open.back()].children.push_back(child);
    Extent &parent = m_extents[m_open.back()];
    parent.nodes += m_extents[child].nodes;
    parent.bytes += m_extents[child].bytes;
    parent.depth = std::max(parent.depth, m_extents[child].depth + 1);
}

std::optional<YamlError> Composer::takeAlias(const QByteArray &name)
{
    const auto anchor = m_anchors.constFind(name);
    if (anchor == m_anchors.cend())
        return YamlError{m_line, QStringLiteral("found undefined alias")};
    if (std::find(m_open.begin(), m_open.end(), *anchor) != m_open.end())
        return YamlError{
            m_line,
            QStringLiteral("anchor '%1' value contains itself").arg(QString::fromUtf8(name))};
    m_totalNodes += m_extents[*anchor].nodes;
    m_totalBytes += m_extents[*anchor].bytes;
    attach(*anchor);
    return checkLimits(m_extents[*anchor].depth);
}

std::optional<YamlError> Composer::checkLimits(qsizetype depthBelow) const
{
    if (qsizetype(m_open.size()) + depthBelow > kMaxYamlDepth)
        return limitError(m_line, QStringLiteral("%1 levels of nesting").arg(kMaxYamlDepth));
    if (m_totalNodes > kMaxYamlNodes)
        return limitError(m_line, QStringLiteral("%1 nodes, aliases expanded").arg(kMaxYamlNodes));
    if (m_totalBytes > kMaxYamlTextBytes)
        return limitError(
            m_line,
            QStringLiteral("%1 MiB of text, aliases expanded").arg(kMaxYamlTextBytes >> 20));
    return std::nullopt;
}

std::optional<YamlError> Composer::take(const yaml_event_t &event)
{
    m_line = int(event.start_mark.line) + 1;
    const auto &data = event.data;
    switch (event.type) {
    case YAML_ALIAS_EVENT:
        return takeAlias(bytesOf(data.alias.anchor));
    case YAML_SCALAR_EVENT:
        attach(create(
            {.text = bytesOf(data.scalar.value, qsizetype(data.scalar.length)),
             .tag = bytesOf(data.scalar.tag),
             .isPlain = data.scalar.style == YAML_PLAIN_SCALAR_STYLE},
            data.scalar.anchor));
        if (std::exchange(m_scalarLine, m_line) != m_line && m_graph.nodes.back().isPlain &&
            hidesStructure(m_graph.nodes.back().text))
            return YamlError{m_line, kNoBreakSpaceProblem};
        break;
    case YAML_SEQUENCE_START_EVENT:
        open(YamlNode::Kind::List, data.sequence_start.anchor, data.sequence_start.tag);
        break;
    case YAML_MAPPING_START_EVENT:
        open(YamlNode::Kind::Map, data.mapping_start.anchor, data.mapping_start.tag);
        break;
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT: {
        const size_t closed = m_open.back();
        m_open.pop_back();
        attach(closed);
        break;
    }
    default:
        break;
    }
    return checkLimits(0);
}

} // namespace

tl::expected<YamlGraph, YamlError> composeYaml(const QByteArray &text)
{
    // libyaml compares each directive with all earlier ones before it reports the first event.
    if (text.count("\n%TAG") + text.count("\r%TAG") > kMaxYamlTagDirectives)
        return tl::unexpected(limitError(
            1, QString::number(kMaxYamlTagDirectives) + QStringLiteral(" %TAG directives")));
    yaml_parser_t parser;
    yaml_parser_initialize(&parser);
    const auto deleteParser = qScopeGuard([&parser] { yaml_parser_delete(&parser); });
    yaml_parser_set_input_string(
        &parser, reinterpret_cast<const unsigned char *>(text.constData()), size_t(text.size()));
    Composer composer;
    for (;;) {
        yaml_event_t event;
        if (yaml_parser_parse(&parser, &event) == 0)
            return tl::unexpected(syntaxError(parser, text));
        const auto deleteEvent = qScopeGuard([&event] { yaml_event_delete(&event); });
        if (event.type == YAML_DOCUMENT_END_EVENT || event.type == YAML_STREAM_END_EVENT)
            return composer.release();
        if (const auto error = composer.take(event))
            return tl::unexpected(*error);
    }
}

} // namespace qd
