// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <deque>

/// The registry of the stored kinds of the Kubernetes API.
namespace qd::kube {

/// Identifies a Resource. The enumeration is open: addResource() returns further values.
enum class Kind : quint32 {
    Namespace,
    Node,
    Pod,
    ReplicationController,
    ReplicaSet,
    Deployment,
    DaemonSet,
    Job,
    Service,
    Endpoints,
    EndpointSlice,
    ConfigMap,
    Secret,
    ServiceAccount,
    NetworkPolicy,
    Event,
};

struct Resource {
    enum Trait {
        Namespaced = 1,
        Status = 2,
        Scale = 4,
        InCategoryAll = 8,
        Generation = 16,
        PathSegmentName = 32, ///< a name need not be a DNS name
        Custom = 64,          ///< its definition has the versions and subresources
    };

    Kind kind = Kind::Namespace;
    QString kindName;       ///< "Deployment"
    QString group;          ///< "apps"; empty for the core group
    QString plural;         ///< "deployments"
    QString shortName = {}; ///< "deploy"; none or several, separated by spaces
    int traits = 0;
    QString version = QStringLiteral("v1");

    bool has(Trait trait) const { return (traits & trait) != 0; }
    /// "apps/v1" or "v1".
    QString apiVersion() const;
    /// "deployments.apps" or "pods", as in error messages.
    QString qualifiedName() const;
    /// The URL path of a collection, or of one object. `ns` is ignored for cluster-scoped kinds.
    QString path(const QString &ns = {}, const QString &name = {}) const;
};

/// In the order of Kind: the built-in kinds, then the custom ones.
const std::deque<Resource> &resources();
/// Assigns the kind. Call it before main(), because tables are derived from resources() once.
Kind addResource(Resource resource);
/// The same arguments give the same kind. Adding one invalidates the iterators of resources().
Kind customKind(const QString &qualifiedName, const QString &kindName, bool isNamespaced);
const Resource &resourceOf(Kind kind);
/// Accepts a kind, a plural or a short name in any case, with an optional ".group". May be null.
const Resource *findResource(const QString &name);

/// Identifies an object. Keys sort by kind, namespace and name.
struct Key {
    Kind kind = Kind::Namespace;
    QString ns; ///< empty for cluster-scoped kinds
    QString name;

    friend bool operator==(const Key &, const Key &) = default;
    friend bool operator<(const Key &a, const Key &b)
    {
        return std::tie(a.kind, a.ns, a.name) < std::tie(b.kind, b.ns, b.name);
    }
};

} // namespace qd::kube
