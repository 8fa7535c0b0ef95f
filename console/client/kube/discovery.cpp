// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/discovery.h"

#include "shared/async/run_all.h"
#include "shared/async/timeout.h"
#include "shared/formats/kube/json.h"

#include <QSet>

namespace qd::kubeclient {
namespace {

constexpr int kParallelGroups = 8;
constexpr std::chrono::seconds kGroupTimeout{15};

bool isNamed(const kube::Resource &type, const QString &name)
{
    const QString word = name.section(u'.', 0, 0);
    const QString group = name.section(u'.', 1).toLower();
    const QStringList names = type.shortName.split(u' ', Qt::SkipEmptyParts)
                              << type.plural << type.kindName;
    return names.contains(word, Qt::CaseInsensitive) && (group.isEmpty() || group == type.group);
}

QList<ServedKind> kindsIn(const QJsonObject &resourceList, const QString &groupVersion)
{
    QMap<QString, QJsonObject> entries;
    for (const QJsonObject &entry : kube::objectsAt(resourceList, "resources"))
        entries.insert(kube::stringAt(entry, "name"), entry);
    QList<ServedKind> kinds;
    for (auto entry = entries.cbegin(); entry != entries.cend(); ++entry) {
        if (entry.key().contains(u'/'))
            continue;
        const kube::Resource type{
            .kindName = kube::stringAt(*entry, "kind"),
            .group = groupVersion.contains(u'/') ? groupVersion.section(u'/', 0, 0) : QString(),
            .plural = entry.key(),
            .shortName = kube::stringsAt(*entry, "shortNames").join(u' '),
            .traits = (kube::boolAt(*entry, "namespaced") ? kube::Resource::Namespaced : 0) |
                      (entries.contains(entry.key() + "/scale") ? kube::Resource::Scale : 0),
            .version = groupVersion.section(u'/', -1)};
        kinds.append({type, kube::stringsAt(*entry, "verbs")});
    }
    return kinds;
}

/// The state that the parallel readers of one discovery share.
struct GroupScan {
    QStringList versions{"v1"}; ///< in order of preference
    qsizetype next = 0;
    QMap<qsizetype, Discovery> parts; ///< by index in `versions`
    DiscoveryHandler onProgress;

    Discovery merged() const
    {
        Discovery all;
        QSet<QString> seen;
        for (const Discovery &part : parts) {
            all.failures += part.failures;
            for (const ServedKind &kind : part.kinds) {
                if (!seen.contains(kind.type.qualifiedName()))
                    all.kinds.append(kind);
                seen.insert(kind.type.qualifiedName());
            }
        }
        return all;
    }

    Task<> read(Client client)
    {
        while (next < versions.size()) {
            const qsizetype index = next++;
            const QString version = versions.at(index);
            const Request request{.path = (index == 0 ? "/api/" : "/apis/") + version};
            auto reading = withTimeout(client.send(request), kGroupTimeout);
            const auto response = co_await reading;
            if (response)
                parts[index].kinds = kindsIn(response->object, version);
            else
                parts[index].failures.append(version + ": " + response.error().text());
            if (onProgress)
                onProgress(merged());
        }
        co_return {};
    }
};

} // namespace

const ServedKind *Discovery::find(const QString &name) const
{
    const auto found = std::ranges::find_if(
        kinds, [&](const ServedKind &kind) { return isNamed(kind.type, name); });
    return found == kinds.end() ? nullptr : &*found;
}

Task<Discovery> discover(Client client, DiscoveryHandler onProgress)
{
    const Request request{.path = "/apis"};
    QD_CO_TRY_ASSIGN(groups, co_await client.send(request));
    GroupScan scan;
    scan.onProgress = std::move(onProgress);
    for (const QJsonObject &group : kube::objectsAt(groups->object, "groups")) {
        scan.versions.append(kube::stringAt(group, "preferredVersion.groupVersion"));
        for (const QJsonObject &version : kube::objectsAt(group, "versions"))
            scan.versions.append(kube::stringAt(version, "groupVersion"));
    }
    scan.versions.removeAll(QString());
    scan.versions.removeDuplicates();
    std::vector<Task<>> readers;
    while (readers.size() < kParallelGroups)
        readers.push_back(scan.read(client));
    auto all = runAllOrFail(std::move(readers));
    QD_CO_TRY(co_await all);
    co_return scan.merged();
}

const kube::Resource *findBuiltIn(const QString &name)
{
    static const kube::Resource statefulSet{
        .kindName = "StatefulSet",
        .group = "apps",
        .plural = "statefulsets",
        .shortName = "sts",
        .traits = kube::Resource::Namespaced | kube::Resource::Scale};
    return isNamed(statefulSet, name) ? &statefulSet : kube::findResource(name);
}

Task<bool> isAllowed(Client client, QString verb, kube::Resource type, QString ns, QString name)
{
    QJsonObject review{
        {"apiVersion", "authorization.k8s.io/v1"}, {"kind", "SelfSubjectAccessReview"}};
    const QJsonObject attributes{
        {"verb", verb},
        {"group", type.group},
        {"resource", type.plural},
        {"namespace", ns},
        {"name", name}};
    kube::setAt(review, "spec.resourceAttributes", attributes);
    const Request request{
        .method = "POST",
        .path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
        .contentType = "application/json",
        .body = kube::toCompactJson(review)};
    QD_CO_TRY_ASSIGN(response, co_await client.send(request));
    co_return kube::boolAt(response->object, "status.allowed");
}

} // namespace qd::kubeclient
