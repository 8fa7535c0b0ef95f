// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/reference.h"

#include "shared/protocol/api/consent_methods.h"

namespace qd::api {
namespace {

using Records = QMap<QString, Schema>;

void collectRecords(const Schema &schema, Records &records)
{
    if (!schema.typeName.isEmpty())
        records.insert(schema.typeName, schema);
    for (const Schema &child : schema.children)
        collectRecords(child, records);
}

/// The named records that the declarations refer to.
Records recordsOf(const Catalog &catalog)
{
    Records records;
    for (const MethodInfo &method : catalog.methods) {
        collectRecords(method.request, records);
        collectRecords(method.reply, records);
        for (const Schema &line : method.lines)
            collectRecords(line, records);
    }
    for (const CollectionInfo &collection : catalog.collections)
        collectRecords(collection.row, records);
    return records;
}

/// Writes types in TypeScript's notation, either as they are on the wire or as a script sees them.
struct TypeWriter {
    bool forScripts = false;
    bool allOptional = false; ///< every field of a request may be omitted
    bool hasBase64 = false;   ///< in a JSON line, bytes that are not text are an object

    QStringList fields(const Schema &record) const
    {
        QStringList lines;
        for (const Schema &field : record.children) {
            const char *separator = field.optional || allOptional ? "?: " : ": ";
            lines.append(field.field + separator + type(field));
        }
        return lines;
    }

    QString type(const Schema &schema) const
    {
        switch (schema.kind) {
        case Schema::Kind::Bool:
            return "boolean";
        case Schema::Kind::Integer:
            return forScripts ? "number" : "integer";
        case Schema::Kind::Number:
            return "number";
        case Schema::Kind::String:
            return "string";
        case Schema::Kind::Bytes:
            return !forScripts ? "bytes" : hasBase64 ? "TextOrBase64" : "string";
        case Schema::Kind::Time:
            return forScripts ? "Time" : "time";
        case Schema::Kind::Enum:
            return "(\"" + schema.values.join(forScripts ? "\" | \"" : "\" or \"") + "\")";
        case Schema::Kind::StringMap:
            return "Record<string, string>";
        case Schema::Kind::List:
            return type(schema.children.front()) + "[]";
        case Schema::Kind::Record:
            break;
        }
        if (schema.typeName.isEmpty())
            return '{' + fields(schema).join(", ") + '}';
        return allOptional ? "Partial<" + schema.typeName + '>' : schema.typeName;
    }
};

QString accessName(Access access)
{
    static const QStringList names{"viewer",     "operator", "admin",         "node",
                                   "join token", "worker",   "node or worker"};
    return names.at(int(access));
}

QString codeCell(const Schema &schema)
{
    const QString text = TypeWriter{}.type(schema);
    return text == "{}" ? QString() : '`' + text + (schema.optional ? "` or `{}`" : "`");
}

QString lineType(const MethodInfo &method, const TypeWriter &writer, const char *separator)
{
    QStringList forms;
    for (const Schema &line : method.lines)
        forms.append(writer.type(line));
    return forms.join(separator);
}

QString replyCell(const MethodInfo &method)
{
    if (method.returns == MethodInfo::Returns::Value)
        return codeCell(method.reply);
    if (method.returns == MethodInfo::Returns::RawBytes)
        return "stream";
    return "stream of JSON lines: `" + lineType(method, {}, "` or `") + '`';
}

QString tableRow(const QStringList &cells)
{
    return "| " + cells.join(" | ") + " |\n";
}

const Schema *findField(const Schema &record, QStringView name)
{
    const auto found = std::ranges::find(record.children, name, &Schema::field);
    return found == record.children.end() ? nullptr : &*found;
}

QString resultType(const Schema &reply)
{
    const QString type = TypeWriter{true, reply.optional}.type(reply);
    const Schema *const items = findField(reply, u"items");
    if (items == nullptr || items->kind != Schema::Kind::List)
        return type;
    return type + " & Iterable<" + TypeWriter{true}.type(items->children.front()) + '>';
}

/// The overloads of a method's function in `cluster.api`.
QStringList signatures(const MethodInfo &method)
{
    const QString request = TypeWriter{true, true}.type(method.request) +
                            (mayNeedConsent(method.name) ? " & Consent" : "");
    const QString blocking = "(request?: " + request;
    if (method.returns == MethodInfo::Returns::Value)
        return {blocking + ", node?: string): " + resultType(method.reply)};

    // The script host decodes the output of these two.
    const bool isText = method.name == u"container.logs" || method.name == u"container.exec";
    const QString line = lineType(method, {true, false, !isText}, " | ");
    const QString following =
        "(request: " + request + ", onLine: (line: " + line + ") => void, node?: string): ";
    if (method.isWatch)
        return {following + "Stoppable"};
    const bool mayFollow = findField(method.request, u"follow") != nullptr;
    return {
        following + (mayFollow ? "Stoppable | " : "") + "Work<" + line + '>',
        blocking + "): (" + line + ")[]"};
}

} // namespace

QString protocolTables(const Catalog &catalog)
{
    QString text = "\n### Methods\n\n| Method | Role | Purpose | Request | Reply |\n"
                   "|---|---|---|---|---|\n";
    for (const MethodInfo &method : catalog.methods)
        text += tableRow(
            {'`' + method.name + '`', accessName(method.access), method.help,
             codeCell(method.request), replyCell(method)});
    text += "\n### Collections\n\n| Collection | Role | Contents | Parameters | Row | Key |\n"
            "|---|---|---|---|---|---|\n";
    for (const CollectionInfo &collection : catalog.collections)
        text += tableRow(
            {'`' + collection.name + '`', accessName(collection.access), collection.help,
             codeCell(collection.parameters), codeCell(collection.row),
             '`' + collection.keyField + '`'});
    text += "\n### Records\n\n";
    const Records records = recordsOf(catalog);
    for (const Schema &record : records)
        text +=
            "- **" + record.typeName + "**: `" + TypeWriter{}.fields(record).join("`, `") + "`\n";
    return text + '\n';
}

QString typeScriptDeclarations(const Catalog &catalog)
{
    const TypeWriter writer{true};
    QString text;
    const Records records = recordsOf(catalog);
    for (const Schema &record : records)
        text += "interface " + record.typeName + " {\n    readonly " +
                writer.fields(record).join(";\n    readonly ") + ";\n}\n\n";
    text += "interface Collections {\n";
    for (const CollectionInfo &collection : catalog.collections)
        text += "    /** " + collection.help + " Role: " + accessName(collection.access) +
                ". */\n    " + collection.name + ": {row: " + collection.row.typeName +
                ", parameters: " + TypeWriter{true, true}.type(collection.parameters) + "};\n";
    QMap<QString, QString> groups;
    for (const MethodInfo &method : catalog.methods) {
        if (!method.isForScripts())
            continue;
        for (const QString &signature : signatures(method))
            groups[method.name.section('.', 0, 0)] +=
                "        /** " + method.help + " Role: " + accessName(method.access) +
                ". */\n        " + method.name.section('.', 1) + signature + ";\n";
    }
    text += "}\n\ninterface Api {\n";
    for (auto group = groups.cbegin(); group != groups.cend(); ++group)
        text += "    readonly " + group.key() + ": {\n" + group.value() + "    };\n";
    return text + "}\n";
}

Result<QString> replaceGenerated(const QString &document, const QString &generated)
{
    const qsizetype begin = document.indexOf("BEGIN GENERATED");
    const qsizetype from = document.indexOf('\n', begin) + 1;
    const qsizetype end = document.indexOf("END GENERATED", from);
    if (begin < 0 || from == 0 || end < 0)
        return fail(code::badInput, "The lines BEGIN GENERATED and END GENERATED are missing.");
    return document.first(from) + generated + document.sliced(document.lastIndexOf('\n', end) + 1);
}

} // namespace qd::api
