// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/discovery.h"

#include "agent/kube/server/engine/route.h"

#include <QJsonArray>
#include <QSysInfo>

namespace qd::kube::server {
namespace {

QJsonObject versionDocument()
{
    const QString cpu = QSysInfo::buildCpuArchitecture();
    // Helm reads a suffix after "-" as a pre-release, which no version constraint matches.
    return {
        {"major", "1"},
        {"minor", "34"},
        {"gitVersion", "v1.34.0+quarterdeck"},
        {"gitCommit", ""},
        {"gitTreeState", ""},
        {"buildDate", "1970-01-01T00:00:00Z"},
        {"goVersion", ""},
        {"compiler", ""},
        {"platform", "linux/" + (cpu == u"x86_64" ? QStringLiteral("amd64") : cpu)}};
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
    if (resource.endpoint != Endpoint::Object && resource.endpoint != Endpoint::EventsApi)
        return entry;
    const Resource &stored = resourceOf(resource.kind);
    if (!stored.shortName.isEmpty())
        entry.insert("shortNames", QJsonArray{stored.shortName});
    if (stored.has(Resource::InCategoryAll))
        entry.insert("categories", QJsonArray{"all"});
    return entry;
}

QJsonObject resourceList(const QString &apiVersion)
{
    QJsonArray entries;
    for (const ApiResource &resource : apiResources()) {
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

QJsonArray groupEntries()
{
    QJsonArray groups;
    QStringList listed{QString()};
    for (const ApiResource &resource : apiResources()) {
        if (listed.contains(resource.group))
            continue;
        listed.append(resource.group);
        const QJsonObject version{
            {"groupVersion", resource.apiVersion()}, {"version", resource.version()}};
        groups.append(QJsonObject{
            {"name", resource.group},
            {"versions", QJsonArray{version}},
            {"preferredVersion", version}});
    }
    return groups;
}

QJsonObject groupDocument(const QString &name)
{
    const QJsonArray groups = groupEntries();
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

QJsonObject discoveryDocument(const QStringList &path)
{
    const QString joined = path.join(u'/');
    if (joined == u"version")
        return versionDocument();
    if (joined == u"api")
        return {{"kind", "APIVersions"}, {"versions", QJsonArray{"v1"}}};
    if (joined == u"api/v1")
        return resourceList("v1");
    if (joined == u"apis")
        return {{"kind", "APIGroupList"}, {"apiVersion", "v1"}, {"groups", groupEntries()}};
    if (path.value(0) != u"apis")
        return {};
    return path.size() == 2 ? groupDocument(path[1]) : resourceList(path.mid(1).join(u'/'));
}

} // namespace qd::kube::server
