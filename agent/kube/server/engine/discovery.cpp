// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/discovery.h"

#include "agent/kube/kinds/api_service.h"
#include "agent/kube/server/engine/build_id.h"
#include "agent/kube/server/engine/route.h"
#include "shared/base/architecture.h"
#include "shared/base/string_utils.h"

#include <QJsonArray>
#include <QRegularExpression>

namespace qd::kube::server {
namespace {

QJsonObject versionDocument()
{
    // Helm reads a suffix after "-" as a pre-release, which no version constraint matches.
    // The build ID stands in for the commit, so that a new commit recompiles nothing.
    return {
        {"major", "1"},
        {"minor", "34"},
        {"gitVersion", "v1.34.0+quarterdeck"},
        {"gitCommit", programBuildId()},
        {"gitTreeState", ""},
        {"buildDate", "1970-01-01T00:00:00Z"},
        {"goVersion", ""},
        {"compiler", ""},
        {"platform", "linux/" + nodeArchitecture()}};
}

QJsonObject resourceEntry(const ApiResource &resource)
{
    QJsonArray verbs;
    for (const Verb verb : resource.verbs)
        verbs.append(verbName(verb));
    const bool hasSingular =
        resource.subresource.isEmpty() && resource.endpoint != Endpoint::Metrics;
    QJsonObject entry{
        {"name", resource.name()},
        {"singularName", hasSingular ? resource.kindName.toLower() : QString()},
        {"namespaced", resource.namespaced},
        {"kind", resource.kindName},
        {"verbs", verbs}};
    if (!resource.kindGroup.isEmpty()) {
        entry.insert("group", resource.kindGroup);
        entry.insert("version", "v1");
    }
    if (resource.endpoint == Endpoint::Components)
        entry.insert("shortNames", QJsonArray{"cs"});
    if (resource.endpoint != Endpoint::Object && resource.endpoint != Endpoint::Alias)
        return entry;
    if (resource.custom) {
        const QJsonObject names = objectAt(resource.custom->definition->json, "spec.names");
        entry.insert("singularName", names.value("singular"));
        entry.insert("shortNames", names.value("shortNames"));
        entry.insert("categories", names.value("categories"));
        return entry;
    }
    const Resource &stored = resourceOf(resource.kind);
    if (!stored.shortName.isEmpty())
        entry.insert("shortNames", QJsonArray::fromStringList(stored.shortName.split(u' ')));
    if (stored.has(Resource::InCategoryAll))
        entry.insert("categories", QJsonArray{"all"});
    static const QStringList extensionGroups{
        "admissionregistration.k8s.io", "apiextensions.k8s.io", "apiregistration.k8s.io"};
    if (extensionGroups.contains(resource.group))
        entry.insert("categories", QJsonArray{"api-extensions"});
    return entry;
}

QJsonObject resourceList(const QList<ApiResource> &served, const QString &apiVersion)
{
    QJsonArray entries;
    for (const ApiResource &resource : served) {
        if (resource.apiVersion() == apiVersion)
            entries.append(resourceEntry(resource));
    }
    if (entries.isEmpty())
        return {};
    return {
        {"kind", "APIResourceList"},
        {"apiVersion", "v1"},
        {"groupVersion", apiVersion},
        {"resources", entries}};
}

/// Stable versions come first, then beta and alpha ones, each from the newest; then other names.
auto versionRank(const QString &version)
{
    static const QRegularExpression form(R"(^v(\d+)(?:(beta|alpha)(\d+))?$)");
    static const QStringList stages{"", "beta", "alpha"};
    const auto match = form.match(version);
    return std::tuple(
        !match.hasMatch(), stages.indexOf(match.captured(2)), -match.captured(1).toInt(),
        -match.captured(3).toInt(), version);
}

QJsonArray groupEntries(const State &state)
{
    QStringList names;
    QHash<QString, QStringList> versions;
    const auto add = [&](const QString &group, const QString &version) {
        if (!group.isEmpty() && !versions.contains(group))
            names.append(group);
        versions[group].append(version);
    };
    for (const ApiResource &resource : apiResources())
        add(resource.group, resource.version());
    for (const auto &[key, definition] : state.all(kinds::kDefinition)) {
        for (const kinds::CustomVersion &version : kinds::servedVersions(definition))
            add(stringAt(definition->json, "spec.group"), version.name());
    }
    for (const auto &[key, service] : state.all(kinds::kApiService)) {
        if (kinds::isForwarded(*service))
            add(stringAt(service->json, "spec.group"), stringAt(service->json, "spec.version"));
    }
    QJsonArray groups;
    for (const QString &name : std::as_const(names)) {
        QStringList sorted = versions.take(name);
        sorted.removeDuplicates();
        std::ranges::sort(sorted, {}, versionRank);
        QJsonArray entries;
        for (const QString &version : std::as_const(sorted))
            entries.append(
                QJsonObject{{"groupVersion", name + u'/' + version}, {"version", version}});
        groups.append(QJsonObject{
            {"name", name}, {"versions", entries}, {"preferredVersion", entries.first()}});
    }
    return groups;
}

QJsonObject groupDocument(const State &state, const QString &name)
{
    const QJsonArray groups = groupEntries(state);
    for (const auto &entry : groups) {
        QJsonObject group = entry.toObject();
        if (group.value("name") != name)
            continue;
        group.insert("kind", "APIGroup");
        group.insert("apiVersion", "v1");
        return group;
    }
    return {};
}

QList<ApiResource> allResources(const State &state)
{
    QList<ApiResource> served = apiResources();
    for (const auto &[key, definition] : state.all(kinds::kDefinition))
        served += customResources(definition);
    return served;
}

QJsonObject aggregatedEntry(const ApiResource &resource)
{
    const QJsonObject plain = resourceEntry(resource);
    const QJsonObject kind{
        {"group", plain[u"group"].toString(resource.group)},
        {"version", plain[u"version"].toString(resource.version())},
        {"kind", resource.kindName}};
    QJsonObject entry{{"responseKind", kind}, {"verbs", plain[u"verbs"]}};
    if (!resource.subresource.isEmpty()) {
        entry.insert(u"subresource", resource.subresource);
        return entry;
    }
    entry.insert(u"resource", resource.plural);
    entry.insert(u"scope", resource.namespaced ? "Namespaced" : "Cluster");
    entry.insert(u"singularResource", plain[u"singularName"]);
    entry.insert(u"shortNames", plain[u"shortNames"]);
    entry.insert(u"categories", plain[u"categories"]);
    return entry;
}

/// `served` are those of one group version.
QJsonObject aggregatedVersion(const QString &version, const QList<ApiResource> &served)
{
    QHash<QString, QJsonArray> subresources;
    for (const ApiResource &resource : served) {
        if (!resource.subresource.isEmpty())
            subresources[resource.plural].append(aggregatedEntry(resource));
    }
    QJsonArray entries;
    for (const ApiResource &resource : served) {
        if (!resource.subresource.isEmpty())
            continue;
        QJsonObject entry = aggregatedEntry(resource);
        if (subresources.contains(resource.plural))
            entry.insert(u"subresources", subresources.value(resource.plural));
        entries.append(entry);
    }
    return {{"version", version}, {"resources", entries}, {"freshness", "Current"}};
}

schema::Published publishedForm(const ApiResource &resource)
{
    const bool isOwnKind = resource.kindGroup.isEmpty();
    schema::Published published{
        resource.apiVersion(),
        resource.plural,
        resource.subresource,
        isOwnKind ? resource.apiVersion() : QString(resource.kindGroup + "/v1"),
        resource.kindName,
        resource.kindName + "List",
        resource.namespaced,
        {}};
    for (const Verb verb : resource.verbs)
        published.verbs.append(verbName(verb));
    if (resource.custom && isOwnKind) {
        published.custom = resource.custom->type().custom;
        published.listKind = stringAt(resource.custom->definition->json, "spec.names.listKind");
    }
    return published;
}

QByteArray schemaTagOf(const ApiResource &resource)
{
    if (!resource.custom)
        return resource.name().toLatin1();
    const Object &definition = *resource.custom->definition;
    return definition.uid.toLatin1() + QByteArray::number(definition.resourceVersion);
}

} // namespace

QJsonObject discoveryDocument(const State &state, const QStringList &path)
{
    const QString joined = path.join(u'/');
    if (joined == u"version")
        return versionDocument();
    if (joined == u"api")
        return {{"kind", "APIVersions"}, {"versions", QJsonArray{"v1"}}};
    if (joined == u"api/v1")
        return resourceList(apiResources(), "v1");
    if (path.value(0) != u"apis")
        return {};
    if (path.size() == 1)
        return {{"kind", "APIGroupList"}, {"apiVersion", "v1"}, {"groups", groupEntries(state)}};
    if (path.size() == 2)
        return groupDocument(state, path[1]);
    QList<ApiResource> served = apiResources();
    for (const auto &[key, definition] : state.all(kinds::kDefinition)) {
        if (key.name.endsWith(path.value(1)))
            served += customResources(definition);
    }
    return resourceList(served, path.mid(1).join(u'/'));
}

QJsonObject aggregatedDiscovery(const State &state, const QString &root, const QString &version)
{
    for (const auto &[key, service] : state.all(kinds::kApiService)) {
        if (kinds::isForwarded(*service))
            return {};
    }
    QHash<QString, QList<ApiResource>> served;
    for (const ApiResource &resource : allResources(state))
        served[resource.apiVersion()].append(resource);
    const QJsonObject core{
        {"versions", QJsonArray{QJsonObject{{"groupVersion", "v1"}, {"version", "v1"}}}}};
    QJsonArray items;
    for (const QJsonValue group : root == u"api" ? QJsonArray{core} : groupEntries(state)) {
        QJsonArray versions;
        for (const QJsonObject &each : objectsAt(group.toObject(), "versions"))
            versions.append(aggregatedVersion(
                stringAt(each, "version"), served.value(stringAt(each, "groupVersion"))));
        items.append(QJsonObject{
            {"metadata", QJsonObject{{"name", group[u"name"]}}}, {"versions", versions}});
    }
    return {
        {"kind", "APIGroupDiscoveryList"},
        {"apiVersion", "apidiscovery.k8s.io/" + version},
        {"metadata", QJsonObject()},
        {"items", items}};
}

OpenApiSource openApiSource(const State &state, const QString &root)
{
    OpenApiSource source{{}, schema::builtInSchemaTag()};
    for (const ApiResource &resource : allResources(state)) {
        const schema::Published published = publishedForm(resource);
        if (resource.endpoint == Endpoint::Log || (!root.isEmpty() && published.root() != root))
            continue;
        source.resources.append(published);
        source.tag += schemaTagOf(resource);
    }
    return source;
}

QJsonObject openApiRoots(const State &state)
{
    std::map<QString, QByteArray> tags;
    for (const ApiResource &resource : allResources(state))
        tags[publishedForm(resource).root()] += schemaTagOf(resource);
    QJsonObject paths;
    for (const auto &[root, tag] : tags) {
        const QString url =
            "/openapi/v3/" + root + "?hash=" + sha256Hex(schema::builtInSchemaTag() + tag);
        paths.insert(root, QJsonObject{{"serverRelativeURL", url}});
    }
    return {{"paths", paths}};
}

} // namespace qd::kube::server
