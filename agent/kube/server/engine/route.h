// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/custom_resources.h"
#include "shared/base/result.h"
#include "shared/formats/kube/resources.h"
#include "shared/net/http/message.h"

/// The table of served resources, from which routing and discovery follow.
namespace qd::kube::server {

/// In alphabetical order, as discovery lists them.
enum class Verb { Create, Delete, DeleteCollection, Get, List, Patch, Update, Watch };
inline constexpr int kVerbCount = int(Verb::Watch) + 1;
QString verbName(Verb verb);
std::optional<Verb> verbOf(http::Method method, bool isNamed, bool watch);

enum class Endpoint {
    Object,
    Status,
    Scale,
    Eviction,
    Binding,
    Finalize,
    Token,
    Log,
    Connect, ///< exec, attach and portforward
    Proxy,
    EphemeralContainers,
    Alias, ///< the stored objects in another group version; see aliases.h
    Metrics,
    Components, ///< ComponentStatus
    Review,     ///< answers a question and stores nothing
};

/// A resource or a subresource.
struct ApiResource {
    QString group;
    QString plural;
    QString subresource;
    QString kindName; ///< of requests and responses
    Endpoint endpoint = Endpoint::Object;
    QList<Verb> verbs;
    Kind kind = Kind::Namespace; ///< the stored kind that it acts on; unused for the reviews
    bool namespaced = false;
    QString kindGroup = {}; ///< set if `kindName` belongs to another group
    std::optional<kinds::CustomVersion> custom = {};

    QString version() const;
    QString apiVersion() const;
    /// "pods" or "pods/log".
    QString name() const;
};
/// The built-in ones.
const QList<ApiResource> &apiResources();
/// Those of the served versions of a CustomResourceDefinition.
QList<ApiResource> customResources(const ObjectPtr &definition);

struct Route {
    const ApiResource *resource = nullptr;
    Verb verb = Verb::Get;
    QString ns; ///< empty: all namespaces, or a cluster-scoped resource
    QString name;
    std::shared_ptr<const ApiResource> owned = {}; ///< keeps a custom `resource` alive
    qsizetype proxiedSegments = 0;                 ///< of the path, after "proxy"

    Key key() const { return {resource->kind, ns, name}; }
    /// Whether the audit log records it.
    bool isChange() const;
};

inline constexpr qsizetype kMaxPathLength = 2048;

/// The decoded segments of a URL path. None is ".", "..", or contains "/" or "%".
Result<QStringList> splitPath(QByteArrayView path);
/// Whether the path lies below a group version, as in /api/v1/pods.
bool isResourcePath(const QStringList &path);
/// `watch` is the query parameter. `state` has the custom kinds. Fails with 404 or 405.
Result<Route>
parseRoute(http::Method method, const QStringList &path, bool watch, const State *state = nullptr);

Error unknownPathError();
Error methodNotAllowedError();

} // namespace qd::kube::server
