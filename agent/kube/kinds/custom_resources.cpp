// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/schema/structural.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

// The numbers are 0 because a definition cannot be sent as protobuf.
constexpr const char *kDefinitionFields = R"(
@apiextensions
CustomResourceDefinition kind: 0 metadata ObjectMeta; 0 spec CustomResourceDefinitionSpec !;
  0 status CustomResourceDefinitionStatus;
CustomResourceDefinitionSpec: 0 group string !; 0 names CustomResourceDefinitionNames !;
  0 scope string !; 0 versions []CustomResourceDefinitionVersion !;
  0 conversion *CustomResourceConversion ={}; 0 preserveUnknownFields bool;
CustomResourceDefinitionNames: 0 plural string !; 0 singular string; 0 shortNames []string;
  0 kind string !; 0 listKind string; 0 categories []string;
CustomResourceDefinitionVersion: 0 name string !; 0 served bool !; 0 storage bool !;
  0 deprecated bool; 0 deprecationWarning *string; 0 schema *CustomResourceValidation;
  0 subresources *CustomResourceSubresources; 0 selectableFields []SelectableField;
  0 additionalPrinterColumns []CustomResourceColumnDefinition;
CustomResourceValidation: 0 openAPIV3Schema *raw;
CustomResourceSubresources: 0 status *raw; 0 scale *CustomResourceSubresourceScale;
CustomResourceSubresourceScale: 0 specReplicasPath string !; 0 statusReplicasPath string !;
  0 labelSelectorPath *string;
CustomResourceColumnDefinition: 0 name string !; 0 type string !; 0 format string;
  0 description string; 0 priority int32; 0 jsonPath string !;
SelectableField: 0 jsonPath string !;
CustomResourceConversion: 0 strategy string required =None; 0 webhook *WebhookConversion;
WebhookConversion: 0 clientConfig *WebhookClientConfig; 0 conversionReviewVersions []string !;
CustomResourceDefinitionStatus: 0 conditions []CustomResourceDefinitionCondition keys=type;
  0 acceptedNames CustomResourceDefinitionNames; 0 storedVersions []string keep;
CustomResourceDefinitionCondition: 0 type string !; 0 status string !; 0 lastTransitionTime time;
  0 reason string; 0 message string;
)";

constexpr qsizetype kMaxCustomVersions = 32;
constexpr qsizetype kMaxPrinterColumns = 64;

void defaultDefinitionSpec(QJsonObject &spec)
{
    if (const QString kind = stringAt(spec, "names.kind"); !kind.isEmpty()) {
        setIfAbsent(spec, "names.singular", kind.toLower());
        setIfAbsent(spec, "names.listKind", kind + "List");
    }
}

/// A definition is served as soon as it is stored, so no controller has to establish it.
void completeDefinition(const Write &write, QJsonObject &definition)
{
    setAt(definition, "status.acceptedNames", valueAt(definition, "spec.names"));
    setCondition(
        definition, makeCondition("NamesAccepted", "True", "NoConflicts", "no conflicts found"),
        write.nowMs);
    setCondition(
        definition,
        makeCondition(
            "Established", "True", "InitialNamesAccepted", "the initial names have been accepted"),
        write.nowMs);
    QJsonArray stored = arrayAt(definition, "status.storedVersions");
    for (const QJsonObject &version :
         objectsAt(definition, "spec.versions").mid(0, kMaxCustomVersions)) {
        if (boolAt(version, "storage") && !stored.contains(version.value(u"name")))
            stored.append(version.value(u"name"));
    }
    setAt(definition, "status.storedVersions", stored);
}

/// The rules on which pruning, defaults and server-side apply depend. Returns whether the schema
/// has CEL rules.
bool checkStructure(const Field &node)
{
    const QJsonObject json = node.value().toObject();
    const QString type = stringAt(json, "type");
    if (!type.isEmpty())
        node["type"].expectOneOf({"array", "boolean", "integer", "number", "object", "string"});
    else if (
        !boolAt(json, "x-kubernetes-int-or-string") &&
        !boolAt(json, "x-kubernetes-preserve-unknown-fields"))
        node["type"].missing("must not be empty for specified object fields");
    for (const char *name :
         {"$ref", "additionalItems", "definitions", "dependencies", "patternProperties",
          "uniqueItems"}) {
        if (const QJsonValue value = valueAt(json, name); !value.isUndefined() && value != false)
            node[name].forbidden(QString(name) + " is not supported");
    }
    if (json.contains(u"pattern") && !schema::isValidPattern(stringAt(json, "pattern")))
        node["pattern"].invalid("must be a valid regular expression");
    if (const QJsonValue value = json.value(u"default");
        !value.isUndefined() && !value.isNull() && !value.isObject() && !value.isArray()) {
        if (const auto errors = schema::validateValue(json, value); !errors.isEmpty())
            node["default"].invalid("does not match the schema");
    }
    bool hasRules = json.contains(u"x-kubernetes-validations");
    if (type == u"array" && node["items"].require()) {
        node["x-kubernetes-list-type"].expectOneOf({"atomic", "set", "map"});
        if (stringAt(json, "x-kubernetes-list-type") == u"map")
            node["x-kubernetes-list-map-keys"].require();
        hasRules |= checkStructure(node["items"]);
    }
    if (json.value(u"additionalProperties").isObject())
        hasRules |= checkStructure(node["additionalProperties"]);
    for (const auto &property : node["properties"].entries())
        hasRules |= checkStructure(property.second);
    return hasRules;
}

void checkCustomVersion(const Field &version)
{
    version["name"].require();
    version["name"].expectDnsLabel();
    const Field root = version["schema.openAPIV3Schema"];
    root["type"].expectOneOf({"object"});
    if (root.require() && checkStructure(root))
        root.warn("ignored: the CEL rules in x-kubernetes-validations are not evaluated");
    const auto checkPath = [](const Field &path, const QString &roots) {
        if (path.isPresent() &&
            !matchesWhole(path.text(), qPrintable("\\." + roots + R"((\.[-\w]+){1,16})")))
            path.invalid("must be a simple JSON path under ." + roots);
    };
    checkPath(version["subresources.scale.specReplicasPath"], "spec");
    checkPath(version["subresources.scale.statusReplicasPath"], "status");
    checkPath(version["subresources.scale.labelSelectorPath"], "(spec|status)");
    const std::vector<Field> columns = version["additionalPrinterColumns"].elements();
    if (std::ssize(columns) > kMaxPrinterColumns)
        version["additionalPrinterColumns"].forbidden(
            QStringLiteral("must have at most %1 items").arg(kMaxPrinterColumns));
    for (const Field &column : columns) {
        column["name"].require();
        column["type"].expectOneOf({"boolean", "date", "integer", "number", "string"});
        if (!column["jsonPath"].text().startsWith(u'.'))
            column["jsonPath"].invalid("must be a simple json path starting with .");
    }
}

void checkCustomNames(const Field &definition)
{
    const Field names = definition["spec.names"];
    const Field group = definition["spec.group"];
    if (definition["metadata.name"].text() != names["plural"].text() + u'.' + group.text())
        definition["metadata.name"].invalid(R"(must be spec.names.plural+"."+spec.group)");
    if (group.require() && !group.text().contains(u'.'))
        group.invalid("should be a domain with at least one dot");
    static const QStringList unstored{
        "authentication.k8s.io", "authorization.k8s.io", "events.k8s.io", "metrics.k8s.io"};
    const auto isBuiltIn = [&](const Resource &each) {
        return !each.has(Resource::Custom) && each.group == group.text();
    };
    if (unstored.contains(group.text()) || std::ranges::any_of(resources(), isBuiltIn))
        group.invalid("is a built-in API group");
    for (const Field &name : {names["plural"], names["singular"]}) {
        name.require();
        name.expectDnsLabel();
    }
    for (const Field &name : {names["kind"], names["listKind"]}) {
        if (name.require() && !matchesWhole(name.text(), "[A-Za-z][-A-Za-z0-9]{0,62}"))
            name.invalid("may have mixed case, but should otherwise be a DNS-1035 label");
    }
    for (const char *list : {"shortNames", "categories"})
        std::ranges::for_each(names[list].elements(), &Field::expectDnsLabel);
}

void validateDefinition(const Field &definition, const QJsonObject &previous)
{
    const Field spec = definition["spec"];
    checkCustomNames(definition);
    spec["scope"].expectOneOf({"Cluster", "Namespaced"});
    if (spec["preserveUnknownFields"].isPresent())
        spec["preserveUnknownFields"].invalid(
            "set x-kubernetes-preserve-unknown-fields in the schema instead");
    for (const char *path : {"spec.scope", "spec.names.kind"}) {
        if (!previous.isEmpty())
            definition[path].expectUnchanged(valueAt(previous, path));
    }
    const std::vector<Field> versions = spec["versions"].elements();
    if (std::ssize(versions) > kMaxCustomVersions)
        return spec["versions"].forbidden(
            QStringLiteral("must have at most %1 items").arg(kMaxCustomVersions));
    const Field strategy = spec["conversion.strategy"];
    strategy.expectOneOf({"None", "Webhook"});
    QSet<QString> names;
    int storageVersions = 0;
    for (const Field &version : versions) {
        checkCustomVersion(version);
        version["name"].expectUnique(names);
        if (version["storage"].value().toBool())
            ++storageVersions;
        else if (strategy.text() == u"Webhook" && version["served"].value().toBool())
            version["served"].warn("ignored: conversion webhooks are not called, so only the "
                                   "storage version is served");
    }
    if (storageVersions != 1)
        spec["versions"].invalid("must have exactly one version marked as storage version");
    const std::vector<Field> stored = definition["status.storedVersions"].elements();
    if (stored.size() > 1 && strategy.text() == u"Webhook")
        strategy.forbidden(
            "not supported: objects of an earlier storage version cannot be converted");
    for (const Field &name : stored) {
        if (!names.contains(name.text()))
            name.invalid("must appear in spec.versions");
    }
}

Result<void> admitDefinition(const Write &write)
{
    for (const auto &[key, other] : write.state.all(write.key.kind)) {
        if (key != write.key &&
            valueAt(other->json, "spec.group") == valueAt(write.object, "spec.group") &&
            valueAt(other->json, "spec.names.kind") == valueAt(write.object, "spec.names.kind"))
            return fail(invalidError(
                write.key, {{"FieldValueDuplicate", "spec.names.kind",
                             "Duplicate value: already defined by " + key.name}}));
    }
    return {};
}

} // namespace

const Kind kDefinition = define({
    .resource =
        {.kindName = "CustomResourceDefinition",
         .group = "apiextensions.k8s.io",
         .plural = "customresourcedefinitions",
         .shortName = "crd crds",
         .traits = Resource::Status | Resource::Generation},
    .fields = kDefinitionFields,
    .defaults = {{"CustomResourceDefinitionSpec", defaultDefinitionSpec}},
    .complete = completeDefinition,
    .validate = validateDefinition,
    .admit = admitDefinition,
    .columns = "Name,Created At",
    .cells =
        [](const Object &object, const QString &, qint64) {
            return QJsonArray{object.key.name, stringAt(object.json, "metadata.creationTimestamp")};
        },
});

schema::TypeInfo CustomVersion::type() const
{
    schema::TypeInfo info(kindDefinedBy(*definition));
    info.apiVersion = resourceOf(info.kind).group + u'/' + name();
    info.hasStatus = valueAt(json, "subresources.status").isObject();
    info.custom = objectAt(json, "schema.openAPIV3Schema");
    return info;
}

QJsonObject CustomVersion::show(const Object &object) const
{
    const QString apiVersion = resourceOf(object.key.kind).group + u'/' + name();
    QJsonObject shown = object.json;
    if (stringAt(shown, "apiVersion") == apiVersion &&
        object.resourceVersion > definition->resourceVersion)
        return shown;
    const schema::TypeInfo info = type();
    // An object that has become too costly to prune must remain readable.
    if (const auto pruned = schema::conform(info, shown)) {
        shown = pruned->object;
        schema::applyDefaults(info, shown);
    }
    shown.insert(u"apiVersion", apiVersion);
    return shown;
}

Kind kindDefinedBy(const Object &definition)
{
    return customKind(
        definition.key.name, stringAt(definition.json, "spec.names.kind"),
        stringAt(definition.json, "spec.scope") == u"Namespaced");
}

QList<CustomVersion> servedVersions(const ObjectPtr &definition)
{
    const bool needsWebhook = stringAt(definition->json, "spec.conversion.strategy") == u"Webhook";
    QList<CustomVersion> versions;
    for (const QJsonObject &version : objectsAt(definition->json, "spec.versions")) {
        if (boolAt(version, "served") && (!needsWebhook || boolAt(version, "storage")))
            versions.append({definition, version});
    }
    return versions;
}

Result<CustomVersion> findVersion(const State &state, Kind kind, const QString &name)
{
    const Key key{kDefinition, {}, resourceOf(kind).qualifiedName()};
    if (const ObjectPtr definition = state.find(key);
        definition && kindDefinedBy(*definition) == kind) {
        for (const QJsonObject &version : objectsAt(definition->json, "spec.versions")) {
            if (name.isEmpty() ? boolAt(version, "storage") : stringAt(version, "name") == name)
                return CustomVersion{definition, version};
        }
    }
    return fail(notFoundError(key));
}

} // namespace qd::kube::kinds
