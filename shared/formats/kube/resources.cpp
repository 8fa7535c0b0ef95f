// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/resources.h"

#include <map>

namespace qd::kube {

QString Resource::apiVersion() const
{
    return group.isEmpty() ? version : group + u'/' + version;
}

QString Resource::qualifiedName() const
{
    return group.isEmpty() ? plural : plural + '.' + group;
}

QString Resource::path(const QString &ns, const QString &name) const
{
    QString result = (group.isEmpty() ? "/api/" : "/apis/") + apiVersion();
    if (has(Namespaced) && !ns.isEmpty())
        result += "/namespaces/" + ns;
    result += '/' + plural;
    return name.isEmpty() ? result : result + '/' + name;
}

namespace {

std::deque<Resource> &registeredResources()
{
    using R = Resource;
    constexpr int running = R::Namespaced | R::Status | R::InCategoryAll;
    constexpr int workload = running | R::Generation;
    static std::deque<Resource> all{
        {Kind::Namespace, "Namespace", "", "namespaces", "ns", R::Status},
        {Kind::Node, "Node", "", "nodes", "no", R::Status},
        {Kind::Pod, "Pod", "", "pods", "po", workload},
        {Kind::ReplicationController, "ReplicationController", "", "replicationcontrollers", "rc",
         workload | R::Scale},
        {Kind::ReplicaSet, "ReplicaSet", "apps", "replicasets", "rs", workload | R::Scale},
        {Kind::Deployment, "Deployment", "apps", "deployments", "deploy", workload | R::Scale},
        {Kind::DaemonSet, "DaemonSet", "apps", "daemonsets", "ds", workload},
        {Kind::Job, "Job", "batch", "jobs", "", workload},
        {Kind::Service, "Service", "", "services", "svc", running},
        {Kind::Endpoints, "Endpoints", "", "endpoints", "ep", R::Namespaced},
        {Kind::EndpointSlice, "EndpointSlice", "discovery.k8s.io", "endpointslices", "",
         R::Namespaced | R::Generation},
        {Kind::ConfigMap, "ConfigMap", "", "configmaps", "cm", R::Namespaced},
        {Kind::Secret, "Secret", "", "secrets", "", R::Namespaced},
        {Kind::ServiceAccount, "ServiceAccount", "", "serviceaccounts", "sa", R::Namespaced},
        {Kind::NetworkPolicy, "NetworkPolicy", "networking.k8s.io", "networkpolicies", "netpol",
         R::Namespaced | R::Generation},
        {Kind::Event, "Event", "", "events", "ev", R::Namespaced},
    };
    return all;
}

} // namespace

const std::deque<Resource> &resources()
{
    return registeredResources();
}

Kind addResource(Resource resource)
{
    resource.kind = Kind(resources().size());
    return registeredResources().emplace_back(std::move(resource)).kind;
}

Kind customKind(const QString &qualifiedName, const QString &kindName, bool isNamespaced)
{
    static std::map<std::tuple<QString, QString, bool>, Kind> known;
    const auto [entry, isNew] = known.try_emplace({qualifiedName, kindName, isNamespaced});
    if (isNew)
        entry->second = addResource(
            {.kindName = kindName,
             .group = qualifiedName.section(u'.', 1),
             .plural = qualifiedName.section(u'.', 0, 0),
             .traits = Resource::Custom | Resource::Generation |
                       (isNamespaced ? Resource::Namespaced : 0)});
    return entry->second;
}

const Resource &resourceOf(Kind kind)
{
    return resources()[size_t(kind)];
}

const Resource *findResource(const QString &name)
{
    const QString word = name.section('.', 0, 0).toLower();
    const QString group = name.section('.', 1).toLower();
    if (word.isEmpty())
        return nullptr;
    for (const Resource &resource : resources()) {
        const bool isNamed = word == resource.plural ||
                             resource.shortName.split(u' ').contains(word) ||
                             word.compare(resource.kindName, Qt::CaseInsensitive) == 0;
        if (isNamed && (group.isEmpty() || group == resource.group))
            return &resource;
    }
    return nullptr;
}

} // namespace qd::kube
