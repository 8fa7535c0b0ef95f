// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/table.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::schema {
namespace {

QString documentPathOf(const TypeInfo &type)
{
    return (type.apiVersion.contains(u'/') ? "apis/" : "api/") + type.apiVersion;
}

QList<TypeInfo> withBuiltInTypes(QList<TypeInfo> types)
{
    for (const Resource &resource : resources()) {
        if (!resource.has(Resource::Custom))
            types.append(resource.kind);
    }
    return types;
}

QString schemaNameOf(const Message &message)
{
    const QString package =
        message.group == u"meta" ? "apimachinery.pkg.apis.meta" : "api." + message.group;
    return "io.k8s." + package + ".v1." + message.name;
}

QJsonObject referenceTo(const QString &name)
{
    return {{"$ref", "#/components/schemas/" + name}};
}

QJsonObject typed(const char *type, const char *format = nullptr)
{
    QJsonObject schema{{"type", type}};
    if (format)
        schema.insert(u"format", format);
    return schema;
}

/// Collects the schemas that the kinds of one document refer to.
class SchemaCollector {
public:
    QJsonObject schemas;

    QString add(const Message &message)
    {
        const QString name = schemaNameOf(message);
        if (schemas.contains(name))
            return name;
        QJsonObject properties;
        QStringList required;
        for (const Field *field : message.fields) {
            properties.insert(field->name, property(*field));
            if (field->required)
                required.append(field->name);
        }
        required.sort();
        QJsonObject schema{{"type", "object"}, {"properties", properties}};
        if (!required.isEmpty())
            schema.insert(u"required", QJsonArray::fromStringList(required));
        if (message.atomic)
            schema.insert(u"x-kubernetes-map-type", "atomic");
        schemas.insert(name, schema);
        return name;
    }

    QString add(const TypeInfo &type)
    {
        if (!type.custom)
            return add(messageOf(type.kind));
        QJsonObject schema = *type.custom;
        for (const Field *field : messageOf(type.kind).fields)
            setEntry(schema, "properties", field->name, property(*field));
        QStringList parts = resourceOf(type.kind).group.split(u'.');
        std::ranges::reverse(parts);
        parts << type.apiVersion.section(u'/', -1) << resourceOf(type.kind).kindName;
        schemas.insert(parts.join(u'.'), schema);
        return parts.join(u'.');
    }

private:
    static QJsonObject allOf(const QString &name)
    {
        return {{"allOf", QJsonArray{referenceTo(name)}}};
    }

    QJsonObject named(const QString &name, const QJsonObject &schema)
    {
        schemas.insert("io.k8s.apimachinery.pkg." + name, schema);
        return allOf("io.k8s.apimachinery.pkg." + name);
    }

    QJsonObject element(const Field &field)
    {
        switch (field.type) {
        case Type::Bool:
            return typed("boolean");
        case Type::Int32:
            return typed("integer", "int32");
        case Type::Int64:
            return typed("integer", "int64");
        case Type::String:
            return typed("string");
        case Type::Bytes:
            return typed("string", "byte");
        case Type::Time:
        case Type::MicroTime:
            return typed("string", "date-time");
        case Type::Quantity:
            return named(
                "api.resource.Quantity", {{"oneOf", QJsonArray{typed("string"), typed("number")}}});
        case Type::IntOrString:
            return named(
                "util.intstr.IntOrString",
                {{"oneOf", QJsonArray{typed("integer"), typed("string")}}});
        case Type::Raw:
            return typed("object");
        case Type::Message:
            break;
        }
        return allOf(add(*field.message));
    }

    QJsonObject property(const Field &field)
    {
        QJsonObject schema = element(field);
        if (field.shape == Shape::Map) {
            schema = {{"type", "object"}, {"additionalProperties", schema}};
        } else if (field.shape == Shape::List) {
            const char *listType = field.set ? "set" : field.keys.isEmpty() ? "atomic" : "map";
            schema = {{"type", "array"}, {"items", schema}, {"x-kubernetes-list-type", listType}};
        }
        if (!field.keys.isEmpty())
            schema.insert(u"x-kubernetes-list-map-keys", QJsonArray::fromStringList(field.keys));
        if (field.atomic)
            schema.insert(u"x-kubernetes-map-type", "atomic");
        if (!field.mergeKey.isEmpty())
            schema.insert(u"x-kubernetes-patch-merge-key", field.mergeKey);
        if (field.merge || field.retainKeys) {
            const char *both = field.merge ? "merge,retainKeys" : "retainKeys";
            schema.insert(u"x-kubernetes-patch-strategy", field.retainKeys ? both : "merge");
        }
        schema.insert(u"default", field.defaultValue);
        return schema;
    }
};

QJsonObject parameterOf(const char *name, const char *location)
{
    return {
        {"name", name},
        {"in", location},
        {"required", QByteArrayView(location) == "path"},
        {"schema", typed("string")}};
}

/// Clients read from these operations which kind a path serves, which patch types it accepts and
/// whether the server validates fields.
QJsonObject pathItemOf(const Resource &resource, const QString &schema, const QJsonObject &gvk)
{
    const QJsonObject body{{"application/json", QJsonObject{{"schema", referenceTo(schema)}}}};
    const QJsonObject get{
        {"x-kubernetes-group-version-kind", gvk},
        {"responses", QJsonObject{{"200", QJsonObject{{"description", "OK"}, {"content", body}}}}}};
    QJsonObject patchTypes;
    for (const auto type :
         {PatchType::Json, PatchType::Merge, PatchType::Strategic, PatchType::Apply})
        patchTypes.insert(QString::fromLatin1(contentTypeOf(type)), QJsonObject());
    if (resource.has(Resource::Custom))
        patchTypes.remove(QString::fromLatin1(contentTypeOf(PatchType::Strategic)));
    QJsonObject patch = get;
    patch.insert(u"requestBody", QJsonObject{{"content", patchTypes}});
    QJsonArray query;
    for (const char *name : {"dryRun", "fieldManager", "fieldValidation", "force"})
        query.append(parameterOf(name, "query"));
    patch.insert(u"parameters", query);
    QJsonArray parameters{parameterOf("name", "path")};
    if (resource.has(Resource::Namespaced))
        parameters.append(parameterOf("namespace", "path"));
    return {{"get", get}, {"patch", patch}, {"parameters", parameters}};
}

} // namespace

QByteArray openApiIndex(const QList<TypeInfo> &custom, const QByteArray &customTag)
{
    static const QString builtInHash = sha256Hex(fieldTableText() + QD_VERSION);
    const QString customHash = sha256Hex(customTag);
    QJsonObject paths;
    for (const TypeInfo &type : withBuiltInTypes(custom)) {
        const QString path = documentPathOf(type);
        const QString &hash = type.custom ? customHash : builtInHash;
        paths.insert(
            path, QJsonObject{{"serverRelativeURL", "/openapi/v3/" + path + "?hash=" + hash}});
    }
    return toCompactJson({{"paths", paths}});
}

QByteArray openApiDocument(const QString &path, const QList<TypeInfo> &custom)
{
    SchemaCollector collector;
    QJsonObject paths;
    for (const TypeInfo &type : withBuiltInTypes(custom)) {
        if (documentPathOf(type) != path)
            continue;
        const Resource &resource = resourceOf(type.kind);
        const QJsonObject gvk{
            {"group", resource.group},
            {"version", type.apiVersion.section(u'/', -1)},
            {"kind", resource.kindName}};
        const QString name = collector.add(type);
        QJsonObject schema = collector.schemas.value(name).toObject();
        schema.insert(u"x-kubernetes-group-version-kind", QJsonArray{gvk});
        collector.schemas.insert(name, schema);
        const QString scope = resource.has(Resource::Namespaced) ? "/namespaces/{namespace}/" : "/";
        paths.insert(
            u'/' + path + scope + resource.plural + "/{name}", pathItemOf(resource, name, gvk));
    }
    if (paths.isEmpty())
        return {};
    return toCompactJson(
        {{"openapi", "3.0.0"},
         {"info", QJsonObject{{"title", "Kubernetes"}, {"version", "v1.34"}}},
         {"paths", paths},
         {"components", QJsonObject{{"schemas", collector.schemas}}}});
}

} // namespace qd::kube::schema
