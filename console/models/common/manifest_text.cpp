// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/manifest_text.h"

#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/formats/yaml/yaml_graph.h"

#include <QRegularExpression>

namespace qd::models {
namespace {

constexpr qsizetype kMaxErrorMarks = 20;

QString comparableText(const QJsonObject &object, const QJsonObject &other, const QString &side)
{
    if (object.isEmpty())
        return {};
    QJsonObject shown = editablePart(object);
    if (object.value("kind") == QLatin1String("Secret")) {
        for (const char *field : {"data", "stringData"}) {
            const QJsonObject data = kube::objectAt(object, field);
            for (auto entry = data.begin(); entry != data.end(); ++entry) {
                const bool isSame =
                    kube::objectAt(other, field).value(entry.key()) == entry.value();
                kube::setEntry(shown, field, entry.key(), isSame ? "***" : "*** (" + side + u')');
            }
        }
    }
    return kube::toYaml(shown).trimmed();
}

/// Whether a map has this entry.
bool hasYamlEntry(const YamlGraph &graph, size_t map, const QString &key, const QString &value)
{
    const std::vector<size_t> &children = graph.nodes[map].children;
    for (size_t at = 0; at + 1 < children.size(); at += 2) {
        if (graph.nodes[children[at]].text == key.toUtf8())
            return graph.nodes[children[at + 1]].text == value.toUtf8();
    }
    return false;
}

/// `field` is a series of `.key`, `[key]`, `[1]` and `[name="web"]`. A key may contain dots.
// NOLINTNEXTLINE(misc-no-recursion): the YAML parser limits the depth
int lineBelow(const YamlGraph &graph, size_t parent, const QString &field)
{
    static const QRegularExpression brackets(R"(^\[([^=\]]*)(?:="?([^",\]]*))?[^\]]*\])");
    const auto step = brackets.match(field);
    const std::vector<size_t> &children = graph.nodes[parent].children;
    const bool isMap = graph.nodes[parent].kind == YamlNode::Kind::Map;
    int line = 0;
    qsizetype longest = -1;
    for (size_t at = 0; at < children.size(); at += 1 + isMap) {
        const YamlGraph::Node &child = graph.nodes[children[at]];
        const QString name = isMap ? QString::fromUtf8(child.text) : QString::number(at);
        const QString rest = field.mid(step.hasMatch() ? step.capturedEnd() : name.size() + 1);
        const bool matches =
            step.hasMatch()
                ? name == step.captured(1) ||
                      hasYamlEntry(graph, children[at], step.captured(1), step.captured(2))
                : field.startsWith(u'.' + name) && QStringLiteral(".[").contains(rest.left(1));
        if (matches && name.size() > longest) {
            longest = name.size();
            line = std::max(child.line, lineBelow(graph, children[at + isMap], rest));
        }
    }
    return line;
}

} // namespace

QJsonObject editablePart(QJsonObject object)
{
    for (const char *path :
         {"status", "metadata.managedFields", "metadata.resourceVersion", "metadata.uid",
          "metadata.creationTimestamp", "metadata.generation"})
        kube::removeAt(object, path);
    // This annotation repeats the object, including a Secret's values.
    QJsonObject annotations = kube::objectAt(object, "metadata.annotations");
    annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
    kube::setAt(
        object, "metadata.annotations",
        annotations.isEmpty() ? QJsonValue(QJsonValue::Undefined) : annotations);
    return object;
}

// NOLINTNEXTLINE(misc-no-recursion): the YAML parser limits the depth
QJsonObject mergeEdits(const QJsonObject &base, const QJsonObject &edited, QJsonObject live)
{
    QStringList keys = base.keys() + edited.keys();
    keys.removeDuplicates();
    for (const QString &key : std::as_const(keys)) {
        const QJsonValue before = base.value(key);
        const QJsonValue after = edited.value(key);
        if (before == after)
            continue;
        if (after.isUndefined())
            live.remove(key);
        else if (after.isObject() && live.value(key).isObject())
            live.insert(
                key, mergeEdits(before.toObject(), after.toObject(), live.value(key).toObject()));
        else
            live.insert(key, after);
    }
    return live;
}

QList<DiffLine> diffObjects(const QJsonObject &before, const QJsonObject &after)
{
    return diffLines(
        comparableText(before, after, "before"), comparableText(after, before, "after"));
}

int lineOfField(const QString &yaml, const QString &field)
{
    const auto graph = composeYaml(yaml.toUtf8());
    if (!graph || graph->nodes.empty())
        return 0;
    return lineBelow(*graph, 0, field.startsWith(u'.') ? field : u'.' + field);
}

QVariantList errorMarks(const Error &error, const QString &text, const QJsonObject &object)
{
    QVariantList marks;
    const auto mark = [&marks](qsizetype line, const QString &message) {
        marks.append(QVariantMap{{"line", int(line)}, {"severity", "Error"}, {"message", message}});
    };
    if (const qsizetype line = error.detail.value("line").toInt(); line > 0)
        mark(std::min(line, text.count(u'\n') + 1), error.text());
    QList<std::pair<QString, QString>> causes;
    for (const QJsonObject &cause : kube::objectsAt(kube::toStatus(error), "details.causes"))
        causes.emplaceBack(cause["field"].toString(), cause["message"].toString());
    static const QRegularExpression named(
        R"re(unknown field "([^"]+)"|)re"
        R"re((\S+): (?:field not declared|expected|cannot unmarshal)[\w ]*)re");
    for (const QRegularExpressionMatch &match : named.globalMatch(error.text()))
        causes.emplaceBack(match.captured(1) + match.captured(2), match.captured());
    static const QRegularExpression separator(QStringLiteral(R"((?<=\n)(?=---\s))"));
    qsizetype linesBefore = 0;
    for (const QString &part : causes.isEmpty() ? QStringList() : text.split(separator)) {
        const QJsonObject document =
            kube::parseYamlDocuments(part.toUtf8()).value_or(QList<QJsonObject>()).value(0);
        const qsizetype item = kube::objectsAt(document, "items").indexOf(object);
        const QString list = item < 0 ? QString() : QStringLiteral("items[%1].").arg(item);
        for (const auto &[field, message] : causes.mid(0, kMaxErrorMarks)) {
            if (document == object || item >= 0)
                mark(
                    linesBefore +
                        std::max(1, lineOfField(part, list + field.mid(field.startsWith(u'.')))),
                    message);
        }
        linesBefore += part.count(u'\n');
    }
    return marks;
}

} // namespace qd::models
