// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/manifest_schema.h"

#include "shared/formats/kube/json.h"

#include <QObject>
#include <QRegularExpression>

namespace qd::models {
namespace {

/// Captures the indentation with its list markers, the key, the colon and the value's first word.
QRegularExpressionMatch matchYamlLine(const QString &line)
{
    static const QRegularExpression pattern(QStringLiteral(
        R"(^( *(?:-(?: +|$)){0,20})["']?([\w./$-]*)["']?(?:(:)(?:\s+["']?([\w./-]*)|$))?)"));
    return pattern.match(line);
}

/// Appends the keys and list markers of one line to the open ones, which are kept by column.
void enterYamlLine(QMap<int, QString> &open, const QString &indent, const QString &key)
{
    // A list may be indented as much as its key, so a marker counts as half a column deeper.
    const auto enter = [&open](qsizetype depth, const QString &name) {
        while (!open.isEmpty() && open.lastKey() >= depth)
            open.remove(open.lastKey());
        open.insert(int(depth), name);
    };
    for (qsizetype at = indent.indexOf(u'-'); at >= 0; at = indent.indexOf(u'-', at + 1))
        enter(at * 2 + 1, QStringLiteral("-"));
    enter(indent.size() * 2, key);
}

/// Adds the keys of the cursor's map in one direction.
void addSiblings(ManifestCursor &cursor, const QStringList &lines, qsizetype row, int step)
{
    for (row += step; row >= 0 && row < lines.size(); row += step) {
        const auto line = matchYamlLine(lines[row]);
        const bool beginsItem = line.captured(1).left(cursor.column).contains(u'-');
        const bool isKey = line.capturedLength(3) > 0;
        if (isKey && line.capturedLength(1) == cursor.column && (step < 0 || !beginsItem))
            cursor.siblings.append(line.captured(2));
        if (beginsItem || (isKey && line.capturedLength(1) < cursor.column))
            return;
    }
}

/// Follows one reference. The field's own description and default win.
QJsonObject resolvedSchema(const QJsonObject &schemas, const QJsonValue &field)
{
    const QString reference = field["$ref"].toString(field["allOf"][0]["$ref"].toString());
    QJsonObject schema = schemas[reference.section(u'/', -1)].toObject();
    for (const QString &key : field.toObject().keys())
        schema.insert(key, field[key]);
    return schema;
}

QJsonObject childSchema(const QJsonObject &schemas, const QJsonObject &parent, const QString &key)
{
    const QJsonValue child = key == u"-" ? parent["items"] : parent["properties"][key];
    return resolvedSchema(schemas, child.isObject() ? child : parent["additionalProperties"]);
}

QJsonObject schemasByKind(const QJsonObject &schemas, const QString &apiVersion)
{
    QJsonObject kinds;
    for (const QJsonValue &schema : schemas) {
        const QJsonValue type = schema["x-kubernetes-group-version-kind"][0];
        if (type["group"] == apiVersion.section(u'/', -2, -2) &&
            !schema["properties"]["items"].isObject())
            kinds.insert(type["kind"].toString(), schema);
    }
    return kinds;
}

QJsonObject enclosingSchema(const ManifestCursor &cursor, const QJsonObject &schemas)
{
    const QJsonObject text{{"type", "string"}};
    const QJsonObject untyped{{"properties", QJsonObject{{"apiVersion", text}, {"kind", text}}}};
    auto schema = schemasByKind(schemas, cursor.apiVersion).value(cursor.kind).toObject(untyped);
    for (const QString &step : cursor.path)
        schema = childSchema(schemas, schema, step);
    return schema;
}

/// "string, required"
QString fieldFacts(const QJsonObject &parent, const QString &key, const QJsonObject &field)
{
    QStringList facts(field["type"].toString());
    for (const QJsonObject &choice : kube::objectsAt(field, "oneOf"))
        facts.append(choice["type"].toString());
    if (parent["required"].toArray().contains(key))
        facts.append(QObject::tr("required"));
    if (const QString value = field["default"].toVariant().toString(); !value.isEmpty())
        facts.append(QObject::tr("default: %1").arg(value));
    facts.removeAll(QString());
    return facts.join(", ");
}

/// As YAML: a string that would be read as something else is quoted.
QStringList allowedValues(const QJsonObject &field)
{
    static const QRegularExpression plain(
        QStringLiteral(R"((?i)^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z][\w./-]*\z)"));
    QStringList values = field["type"] == "boolean" ? QStringList{"false", "true"} : QStringList();
    for (const QJsonValue value : field["enum"].toArray()) {
        QString text = value.toVariant().toString();
        const bool isPlain = !value.isString() || text.contains(plain);
        values.append(isPlain ? text : u'\'' + text.replace("'", "''") + u'\'');
    }
    return values;
}

} // namespace

ManifestCursor manifestCursorAt(const QString &text, int position)
{
    ManifestCursor cursor{.from = position, .to = position};
    if (text.size() > kMaxAssistedLength || position < 0 || position > text.size())
        return cursor;
    const QStringList before = text.left(position).section("\n---", -1).split(u'\n');
    const QString after = text.mid(position).section("\n---", 0, 0);
    const QStringList lines = (before.join(u'\n') + after).split(u'\n');
    const qsizetype row = before.size() - 1;
    QMap<int, QString> open;
    for (qsizetype at = 0; at < lines.size(); ++at) {
        const auto line = matchYamlLine(lines[at]);
        const QString indent = line.captured(1);
        if (indent.isEmpty() && (line.captured(2) == u"kind" || line.captured(2) == u"apiVersion"))
            (line.captured(2) == u"kind" ? cursor.kind : cursor.apiVersion) = line.captured(4);
        if (at == row || (at < row && (line.capturedLength(3) > 0 || indent.contains(u'-'))))
            enterYamlLine(open, indent, line.captured(2));
    }
    const auto line = matchYamlLine(lines[row]);
    cursor.path = open.values();
    cursor.key = cursor.path.takeLast();
    cursor.path.removeAll(QString());
    cursor.column = int(line.capturedLength(1));
    cursor.hasColon = line.capturedLength(3) > 0;
    if (!line.captured(1).contains(u'-'))
        addSiblings(cursor, lines, row, -1);
    addSiblings(cursor, lines, row, 1);
    const qsizetype column = before.last().size();
    for (const int word : {2, 4}) {
        if (column < line.capturedStart(word) || column > line.capturedEnd(word))
            continue;
        cursor.place = word == 2 ? ManifestCursor::InKey : ManifestCursor::InValue;
        cursor.prefix = before.last().mid(line.capturedStart(word));
        cursor.from = position - int(cursor.prefix.size());
        cursor.to = cursor.from + int(line.capturedLength(word));
    }
    return cursor;
}

QVariantList manifestSuggestions(
    const ManifestCursor &cursor, const QJsonObject &schemas, const QStringList &apiVersions)
{
    const QJsonObject parent = enclosingSchema(cursor, schemas);
    QVariantList items;
    const auto offer = [&](const QString &text, const QString &suffix, const QString &note) {
        if (text.startsWith(cursor.prefix, Qt::CaseInsensitive))
            items.append(QVariantMap{{"text", text}, {"insert", text + suffix}, {"note", note}});
    };
    if (cursor.place == ManifestCursor::InValue) {
        QStringList values = allowedValues(childSchema(schemas, parent, cursor.key));
        if (cursor.path.isEmpty() && cursor.key == u"apiVersion")
            values = apiVersions;
        else if (cursor.path.isEmpty() && cursor.key == u"kind")
            values = schemasByKind(schemas, cursor.apiVersion).keys();
        for (const QString &value : std::as_const(values))
            offer(value, {}, {});
        // After a complete value, Return must begin a new line.
        return values.contains(cursor.prefix) ? QVariantList() : items;
    }
    const QString newLine = ":\n" + QString(cursor.column, u' ');
    const QMap<QString, QString> suffixes{{"object", newLine + "  "}, {"array", newLine + "- "}};
    for (const QString &key : parent["properties"].toObject().keys()) {
        const QJsonObject field = childSchema(schemas, parent, key);
        const QString suffix = suffixes.value(field["type"].toString(), ": ");
        if (cursor.place == ManifestCursor::InKey && !cursor.siblings.contains(key))
            offer(key, cursor.hasColon ? QString() : suffix, fieldFacts(parent, key, field));
    }
    return items;
}

QVariantMap manifestHelp(const ManifestCursor &cursor, const QJsonObject &schemas)
{
    const QJsonObject parent = enclosingSchema(cursor, schemas);
    const QJsonObject field = childSchema(schemas, parent, cursor.key);
    if (cursor.key.isEmpty() || field.isEmpty())
        return {};
    const QJsonObject element = field.contains("items") ? childSchema(schemas, field, "-") : field;
    QString text = field["description"].toString().simplified();
    if (text.isEmpty() && element.contains("properties"))
        text = QObject::tr("Fields: %1").arg(element["properties"].toObject().keys().join(", "));
    if (element.contains("enum"))
        text = QObject::tr("Values: %1.").arg(allowedValues(element).join(", ")) + u' ' + text;
    const QString name = (cursor.path + QStringList(cursor.key)).join(u'.').replace(".-", "[]");
    return {{"title", name + ": " + fieldFacts(parent, cursor.key, field)}, {"text", text}};
}

} // namespace qd::models
