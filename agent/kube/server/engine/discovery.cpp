// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/discovery.h"

#include "agent/kube/kinds/api_service.h"
#include "agent/kube/server/engine/route.h"
#include "shared/base/architecture.h"

#include <QJsonArray>
#include <QRegularExpression>

namespace qd::kube::server {
namespace {

QJsonObject versionDocument()
{
    // Helm reads a suffix after "-" as a pre-release, which no version constraint matches.
    return {{"major", "1"},    {"minor", "34"},      {"gitVersion", "v1.34.0+quarterdeck"},
            {"gitCommit", ""}, {"gitTreeState", ""}, {"buildDate", "1970-01-01T00:00:00Z"},
            {"goVersion", ""}, {"compiler", ""},     {"platform", "linux/" + nodeArchitecture()}};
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

QByteArray openApiBody(const State &state, const QString &path)
{
    QList<schema::TypeInfo> types;
    QByteArray tag;
    for (const auto &[key, definition] : state.all(kinds::kDefinition)) {
        tag += QByteArray::number(definition->resourceVersion) + ' ';
        for (const kinds::CustomVersion &version : kinds::servedVersions(definition))
            types.append(version.type());
    }
    return path.isEmpty() ? schema::openApiIndex(types, tag) : schema::openApiDocument(path, types);
}

} // namespace qd::kube::server
