// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/openapi.h"

#include "agent/kube/schema/openapi_v2.h"
#include "agent/kube/schema/table.h"
#include "shared/base/json_text.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

#include <QSet>
#include <map>

namespace qd::kube::schema {
namespace {

constexpr const char *kOpenApiFields = R"(
@meta
ListMeta: 1 selfLink string; 2 resourceVersion string; 3 continue string;
  4 remainingItemCount *int64;
)";
[[maybe_unused]] const bool kHasOpenApiFields = [] {
    addMessages(kOpenApiFields, {});
    return true;
}();

constexpr QStringView kKindExtension = u"x-kubernetes-group-version-kind";

/// Null if there is none.
const Message *publishedMessage(const Published &resource)
{
    const Message *versioned = findMessage(resource.kindVersion + u'.' + resource.kind);
    return versioned ? versioned : findMessage(resource.kind);
}

QString schemaNameOf(const Message &message)
{
    static const QHash<QString, QString> packages{
        {"meta", "apimachinery.pkg.apis.meta.v1"},
        {"apiextensions", "apiextensions-apiserver.pkg.apis.apiextensions.v1"},
        {"apiregistration", "kube-aggregator.pkg.apis.apiregistration.v1"},
        {"autoscaling", "api.autoscaling.v2"},
        {"autoscaling/v1", "api.autoscaling.v1"},
        {"metrics", "metrics.pkg.apis.metrics.v1beta1"}};
    const QString usual = "api." + message.group + ".v1";
    return "io.k8s." +
           (message.name.startsWith(u"Scale") ? usual : packages.value(message.group, usual)) +
           u'.' + message.name;
}

/// Only the fields that every object has are described. Undefined for any other.
QJsonValue fieldDescription(const Message &message, const Field &field)
{
    static const QJsonObject ofKind{
        {"apiVersion", "APIVersion defines the group and version of this object's schema."},
        {"kind", "Kind is the type of this object, in CamelCase."},
        {"metadata", "Standard object's metadata."}};
    static const QJsonObject ofMetadata{
        {"annotations", "Annotations hold data for tools. Selectors do not match them."},
        {"creationTimestamp", "CreationTimestamp is a timestamp that the server sets once."},
        {"finalizers", "Finalizers keep a deleted object until they have all been removed."},
        {"labels", "Labels are the keys and values that selectors match."},
        {"name", "Name is unique among the objects of this kind in a namespace."},
        {"namespace", "Namespace contains this object. It is empty for cluster-wide kinds."}};
    if (message.isKind)
        return ofKind[field.name];
    return message.name == u"ObjectMeta" ? ofMetadata[field.name]
                                         : QJsonValue(QJsonValue::Undefined);
}

QJsonObject groupVersionKind(const QString &apiVersion, const QString &kind)
{
    return {
        {"group", apiVersion.left(std::max<qsizetype>(apiVersion.indexOf(u'/'), 0))},
        {"version", apiVersion.section(u'/', -1)},
        {"kind", kind}};
}

QJsonObject typed(const char *type, const char *format = nullptr)
{
    QJsonObject schema{{"type", type}};
    if (format)
        schema.insert(u"format", format);
    return schema;
}

/// Appends to the members of a JSON object.
void appendMember(QByteArray &members, const QString &name, const QJsonObject &value)
{
    members += (members.isEmpty() ? "" : ",") + compactJson(name) + ':' + toCompactJson(value);
}

/// Collects the schemas that the kinds of one document refer to. Those of custom kinds are large,
/// so they are encoded one at a time.
class SchemaCollector {
public:
    explicit SchemaCollector(OpenApiFormat format)
        : m_format(format)
    {
    }

    bool isV2() const { return m_format != OpenApiFormat::V3Json; }
    QJsonObject referenceTo(const QString &name) const
    {
        return {{"$ref", (isV2() ? "#/definitions/" : "#/components/schemas/") + name}};
    }

    QString addKind(const Published &resource)
    {
        const QJsonObject gvk = groupVersionKind(resource.kindVersion, resource.kind);
        if (!resource.custom) {
            const QString name = add(*publishedMessage(resource));
            m_schemas[name].insert(kKindExtension, QJsonArray{gvk});
            return name;
        }
        QStringList parts = stringAt(gvk, "group").split(u'.');
        std::ranges::reverse(parts);
        const QString name = (parts << stringAt(gvk, "version") << resource.kind).join(u'.');
        if (!m_schemas.contains(name) && !m_encodedNames.contains(name)) {
            QJsonObject schema = customSchema(*resource.custom);
            schema.insert(kKindExtension, QJsonArray{gvk});
            encode(name, schema);
        }
        return name;
    }

    QString addList(const Published &resource, const QString &item)
    {
        const QJsonObject properties{
            {"apiVersion", typed("string")},
            {"kind", typed("string")},
            {"metadata", allOf(add(*findMessage("ListMeta")))},
            {"items", QJsonObject{{"type", "array"}, {"items", allOf(item)}}}};
        QJsonObject schema{
            {"type", "object"}, {"required", QJsonArray{"items"}}, {"properties", properties}};
        schema.insert(
            kKindExtension, QJsonArray{groupVersionKind(resource.kindVersion, resource.listKind)});
        const QString name = item.section(u'.', 0, -2) + u'.' + resource.listKind;
        m_schemas.try_emplace(name, schema);
        return name;
    }

    QByteArray finish()
    {
        for (const auto &[name, schema] : m_schemas) {
            if (!m_encodedNames.contains(name))
                encode(name, schema);
        }
        return std::move(m_encoded);
    }

private:
    void encode(const QString &name, const QJsonObject &schema)
    {
        m_encodedNames.insert(name);
        if (m_format == OpenApiFormat::V2Protobuf)
            m_encoded += protobufDefinition(name, schema);
        else
            appendMember(m_encoded, name, schema);
    }

    QJsonObject propertiesOf(const Message &message)
    {
        QJsonObject properties;
        for (const Field *field : message.fields) {
            QJsonObject schema = property(*field);
            schema.insert(u"description", fieldDescription(message, *field));
            properties.insert(field->name, schema);
        }
        return properties;
    }

    QString add(const Message &message)
    {
        const QString name = schemaNameOf(message);
        if (m_schemas.contains(name))
            return name;
        QStringList required;
        for (const Field *field : message.fields) {
            if (field->required)
                required.append(field->name);
        }
        required.sort();
        QJsonObject schema{{"type", "object"}, {"properties", propertiesOf(message)}};
        if (!required.isEmpty())
            schema.insert(u"required", QJsonArray::fromStringList(required));
        if (message.atomic)
            schema.insert(u"x-kubernetes-map-type", "atomic");
        m_schemas[name] = schema;
        return name;
    }

    QJsonObject customSchema(const QJsonObject &structural)
    {
        const QJsonObject head = propertiesOf(*findMessage("PartialObjectMetadata"));
        QJsonObject schema = isV2() ? toV2Schema(structural, head) : structural;
        if (isV2() && !schema.contains(u"type")) // any property would make the others unknown
            return typed("object");
        for (auto it = head.begin(); it != head.end(); ++it)
            setEntry(schema, "properties", it.key(), *it);
        return schema;
    }

    /// A reference beside which other keywords may stand.
    QJsonObject allOf(const QString &name) const
    {
        return isV2() ? referenceTo(name) : QJsonObject{{"allOf", QJsonArray{referenceTo(name)}}};
    }

    QJsonObject stringOr(const char *type, const QString &name, const char *format = nullptr)
    {
        QJsonObject &schema = m_schemas["io.k8s.apimachinery.pkg." + name];
        schema = typed("string", format);
        if (!isV2()) {
            schema.remove(u"type");
            schema.insert(u"oneOf", QJsonArray{typed(type), typed("string")});
        }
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
            return stringOr("number", "api.resource.Quantity");
        case Type::IntOrString:
            return stringOr("integer", "util.intstr.IntOrString", "int-or-string");
        case Type::Raw:
            if (field.shape == Shape::Map)
                return {{"type", "array"}, {"items", typed("string")}};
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
        if (!isV2())
            schema.insert(u"default", field.defaultValue);
        return schema;
    }

    OpenApiFormat m_format;
    std::map<QString, QJsonObject> m_schemas;
    QSet<QString> m_encodedNames;
    QByteArray m_encoded;
};

struct VerbOperation {
    const char *verb;
    const char *method;
    const char *action;
    bool isOnCollection;
    const char *query;
};
constexpr VerbOperation kVerbOperations[] = {
    {"create", "post", "post", true, "dryRun fieldManager fieldValidation"},
    {"delete", "delete", "delete", false, "dryRun gracePeriodSeconds propagationPolicy"},
    {"deletecollection", "delete", "deletecollection", true, "dryRun fieldSelector labelSelector"},
    {"get", "get", "get", false, "resourceVersion"},
    {"list", "get", "list", true,
     "continue fieldSelector labelSelector limit resourceVersion watch"},
    {"patch", "patch", "patch", false, "dryRun fieldManager fieldValidation force"},
    {"update", "put", "put", false, "dryRun fieldManager fieldValidation"}};

QJsonObject parameterOf(const QString &name, const QString &location, bool isV2)
{
    static const QHash<QString, const char *> types{
        {"force", "boolean"},
        {"watch", "boolean"},
        {"limit", "integer"},
        {"gracePeriodSeconds", "integer"}};
    QJsonObject parameter{{"name", name}, {"in", location}};
    if (location == u"path")
        parameter.insert(u"required", true);
    setAt(parameter, isV2 ? "type" : "schema.type", types.value(name, "string"));
    return parameter;
}

QStringList bodyTypesOf(const Published &resource, const QByteArray &method)
{
    QStringList types;
    if (method == "post" || method == "put")
        types.append("application/json");
    for (const auto type :
         {PatchType::Json, PatchType::Merge, PatchType::Strategic, PatchType::Apply}) {
        if (method == "patch" && !(resource.custom && type == PatchType::Strategic))
            types.append(QString::fromLatin1(contentTypeOf(type)));
    }
    return types;
}

/// Clients read from the operations which kind a path serves, which patch types it accepts and
/// whether the server validates fields.
QJsonObject
describeOperation(SchemaCollector &schemas, const Published &resource, const VerbOperation &verb)
{
    const bool isV2 = schemas.isV2();
    const QByteArray method = verb.method;
    const QString kind = schemas.addKind(resource);
    const QJsonObject schema = schemas.referenceTo(
        method == "get" && verb.isOnCollection ? schemas.addList(resource, kind) : kind);
    QJsonObject response{{"description", "OK"}};
    if (method != "delete")
        setAt(response, isV2 ? "schema" : "content.application/json.schema", schema);
    QJsonObject operation{{"x-kubernetes-action", verb.action}};
    operation.insert(kKindExtension, groupVersionKind(resource.kindVersion, resource.kind));
    setEntry(operation, "responses", method == "post" ? "201" : "200", response);
    QJsonArray parameters;
    for (const QString &name : QString::fromLatin1(verb.query).split(u' '))
        parameters.append(parameterOf(name, "query", isV2));
    const QStringList types = bodyTypesOf(resource, method);
    const QJsonObject body = method == "patch" ? QJsonObject() : schema;
    if (!isV2) {
        for (const QString &type : types)
            setEntry(operation, "requestBody.content", type, QJsonObject{{"schema", body}});
    } else if (!types.isEmpty()) {
        operation.insert(u"consumes", QJsonArray::fromStringList(types));
        parameters.append(
            QJsonObject{{"name", "body"}, {"in", "body"}, {"required", true}, {"schema", body}});
    }
    operation.insert(u"parameters", parameters);
    return operation;
}

std::map<QString, QJsonObject> pathItemsOf(SchemaCollector &schemas, const Published &resource)
{
    const QString root = u'/' + resource.root();
    const QString collection =
        root + (resource.namespaced ? "/namespaces/{namespace}/" : "/") + resource.plural;
    std::map<QString, QJsonObject> items;
    for (const VerbOperation &verb : kVerbOperations) {
        if (!resource.verbs.contains(QLatin1String(verb.verb)))
            continue;
        QString path = collection + (verb.isOnCollection ? "" : "/{name}");
        if (!resource.subresource.isEmpty())
            path = collection + "/{name}/" + resource.subresource;
        const QJsonObject operation = describeOperation(schemas, resource, verb);
        setAt(items[path], verb.method, operation);
        if (QByteArrayView(verb.verb) == "list")
            setAt(items[root + u'/' + resource.plural], verb.method, operation);
    }
    for (auto &[path, item] : items) {
        QJsonArray parameters;
        for (const QString &name : QStringList{"name", "namespace"}) {
            if (path.contains(u'{' + name + u'}'))
                parameters.append(parameterOf(name, "path", schemas.isV2()));
        }
        if (!parameters.isEmpty())
            item.insert(u"parameters", parameters);
    }
    return items;
}

} // namespace

bool hasSchema(const Published &resource)
{
    return resource.custom || publishedMessage(resource);
}

QByteArray builtInSchemaTag()
{
    static const QByteArray tag = sha256Hex(fieldTableText() + QD_VERSION).toLatin1();
    return tag;
}

QByteArray encodeOpenApi(const QList<Published> &resources, OpenApiFormat format)
{
    SchemaCollector schemas(format);
    QByteArray paths;
    for (const Published &resource : resources) {
        if (!hasSchema(resource))
            continue;
        for (const auto &[path, item] : pathItemsOf(schemas, resource)) {
            if (format == OpenApiFormat::V2Protobuf)
                paths += protobufPath(path, item);
            else
                appendMember(paths, path, item);
        }
    }
    const QJsonObject info{{"title", "Kubernetes"}, {"version", "v1.34"}};
    if (format == OpenApiFormat::V2Protobuf)
        return protobufDocument(info, paths, schemas.finish());
    const bool isV2 = schemas.isV2();
    return QByteArrayList{
        isV2 ? R"({"swagger":"2.0","info":)" : R"({"openapi":"3.0.0","info":)",
        toCompactJson(info),
        R"(,"paths":{)",
        paths,
        isV2 ? R"(},"definitions":{)" : R"(},"components":{"schemas":{)",
        schemas.finish(),
        isV2 ? "}}" : "}}}"}
        .join();
}

} // namespace qd::kube::schema
