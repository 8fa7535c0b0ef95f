// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/reference.h"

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
    }
    for (const CollectionInfo &collection : catalog.collections)
        collectRecords(collection.row, records);
    return records;
}

/// Writes types in TypeScript's notation, either as they are on the wire or as a script sees them.
struct TypeWriter {
    bool forScripts = false;
    bool allOptional = false; ///< every field of a request may be omitted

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
            return forScripts ? "string" : "bytes";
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

QString replyCell(const MethodInfo &method)
{
    if (method.returns == MethodInfo::Returns::Value)
        return codeCell(method.reply);
    return method.returns == MethodInfo::Returns::JsonLines ? "stream of JSON lines" : "stream";
}

QString tableRow(const QStringList &cells)
{
    return "| " + cells.join(" | ") + " |\n";
}

QString signature(const MethodInfo &method)
{
    const QString request = TypeWriter{true, true}.type(method.request);
    if (method.returns == MethodInfo::Returns::JsonLines)
        return "(request: " + request + ", onLine: (line: any) => void, node?: string): Stoppable";
    return "(request?: " + request +
           ", node?: string): " + TypeWriter{true, method.reply.optional}.type(method.reply);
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
        if (method.isForScripts())
            groups[method.name.section('.', 0, 0)] +=
                "        /** " + method.help + " Role: " + accessName(method.access) +
                ". */\n        " + method.name.section('.', 1) + signature(method) + ";\n";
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
