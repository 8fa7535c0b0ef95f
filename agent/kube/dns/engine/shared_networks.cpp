// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/shared_networks.h"

#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/drill.h"

#include <set>

namespace qd::kube::dns {
namespace {

/// Of one Service, on all of its networks together.
constexpr size_t kMaxNetworkNames = 256;

QJsonObject namesByNetwork(const Object &service)
{
    if (service.labels.value("app.kubernetes.io/component") != service.key.name ||
        stringAt(service.json, "spec.clusterIP") != u"None" || drill::isNamespace(service.key.ns))
        return {};
    if (const QString given = annotationOf(service.json, sharing::kNetworks); !given.isEmpty())
        return sharing::objectIn(given);
    const QStringList names =
        QStringList{service.key.name} +
        annotationOf(service.json, "quarterdeck/dns-aliases").split(u',', Qt::SkipEmptyParts);
    return {{service.key.ns + "-default", QJsonArray::fromStringList(names)}};
}

} // namespace

void SharedNetworks::update(const State &state, const Key &service)
{
    auto &entries = m_byService[service];
    for (const Members::iterator &entry : std::exchange(entries, {}))
        m_members.erase(entry);
    const ObjectPtr object = state.find(service);
    const QJsonObject networks = object ? namesByNetwork(*object) : QJsonObject();
    for (auto network = networks.begin(); network != networks.end(); ++network) {
        for (const QJsonValue text : network->toArray()) {
            const Name name = parseName(text.toString());
            if (!name.isEmpty() && entries.size() < kMaxNetworkNames)
                entries.push_back(m_members.emplace(std::pair(network.key(), name), service));
        }
    }
    if (entries.empty())
        m_byService.erase(service);
}

std::optional<Key>
SharedNetworks::find(const State &state, const Key &client, const Name &name) const
{
    auto own = m_byService.find(client);
    if (own == m_byService.end() && client.name.endsWith(u".run")) // from `compose run`
        own = m_byService.find({client.kind, client.ns, client.name.section(u'.', 0, -2)});
    if (own == m_byService.end())
        return std::nullopt;
    std::set<std::pair<QString, Key>> byAge;
    for (const Members::iterator &entry : own->second) {
        const QString &network = entry->first.first;
        for (auto [each, last] = m_members.equal_range({network, name}); each != last; ++each) {
            const ObjectPtr service = state.find(each->second);
            const ObjectPtr ns = state.find({Kind::Namespace, {}, each->second.ns});
            if (service && ns && sharing::isUnconfined(ns->labels))
                byAge.emplace(stringAt(service->json, "metadata.creationTimestamp"), service->key);
        }
    }
    return byAge.empty() ? std::nullopt : std::optional(byAge.begin()->second);
}

} // namespace qd::kube::dns
