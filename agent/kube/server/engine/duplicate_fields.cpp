// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/duplicate_fields.h"

#include "shared/formats/kube/json.h"
#include "shared/formats/yaml/yaml_graph.h"

#include <QSet>

namespace qd::kube::server {
namespace {

constexpr qsizetype kMaxShownKeyBytes = 253;

struct JsonLevel {
    qsizetype index = -1; ///< in an array; -1 in an object
    QByteArray key = {};
    QSet<QByteArray> keys = {};
};

QString pathOfLevels(const std::vector<JsonLevel> &levels)
{
    QByteArray path;
    for (const JsonLevel &level : levels)
        path += level.index < 0 ? '.' + level.key.left(kMaxShownKeyBytes)
                                : '[' + QByteArray::number(level.index) + ']';
    return QString::fromUtf8(path.mid(1));
}

QByteArray unescapedKey(const QByteArray &text)
{
    if (!text.contains('\\'))
        return text;
    return stringAt(parseJsonObject(R"({"k":")" + text + "\"}").value_or(QJsonObject()), "k")
        .toUtf8();
}

QStringList duplicatesInJson(const QByteArray &body)
{
    QStringList found;
    std::vector<JsonLevel> levels;
    std::optional<QByteArrayView> text; // the string that has just ended
    for (qsizetype at = 0; at < body.size() && found.size() < kMaxDuplicateFields &&
                           levels.size() <= kMaxDuplicateDepth;
         ++at) {
        const char c = body[at];
        if (c == '{' || c == '[') {
            levels.push_back({c == '[' ? 0 : -1});
        } else if (levels.empty()) {
            continue;
        } else if (c == '}' || c == ']') {
            levels.pop_back();
        } else if (c == ',') {
            levels.back().index += levels.back().index >= 0 ? 1 : 0;
            text.reset();
        } else if (c == '"') {
            const qsizetype start = ++at;
            while (at < body.size() && body[at] != '"')
                at += body[at] == '\\' ? 2 : 1;
            text = QByteArrayView(body).sliced(start, std::min(at, body.size()) - start);
        } else if (c == ':' && text) {
            JsonLevel &level = levels.back();
            level.key = unescapedKey(std::exchange(text, std::nullopt)->toByteArray());
            if (level.keys.contains(level.key))
                found.append("duplicate field \"" + pathOfLevels(levels) + '"');
            level.keys.insert(level.key);
        }
    }
    found.removeDuplicates();
    return found;
}

QStringList duplicatesInYaml(const YamlGraph &graph)
{
    QStringList found;
    for (const YamlGraph::Node &node : graph.nodes) {
        QSet<QByteArray> keys;
        for (size_t i = 0; node.kind == YamlNode::Kind::Map && i + 1 < node.children.size();
             i += 2) {
            const QByteArray &key = graph.nodes[node.children[i]].text;
            if (keys.contains(key) && key != "<<" && found.size() < kMaxDuplicateFields)
                found.append(QStringLiteral("line %1: key \"%2\" already set in map")
                                 .arg(graph.nodes[node.children[i + 1]].line)
                                 .arg(QString::fromUtf8(key.left(kMaxShownKeyBytes))));
            keys.insert(key);
        }
    }
    return found;
}

} // namespace

QStringList duplicateFields(const QByteArray &body)
{
    if (QByteArrayView(body).trimmed().startsWith('{'))
        return duplicatesInJson(body);
    const auto graph = composeYaml(body);
    return graph ? duplicatesInYaml(*graph) : QStringList();
}

} // namespace qd::kube::server
