// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// What the converter, the planner, the ingress and the nodes agree on about the read-only view
/// that replaces docker.sock. docs/reference/docker-socket.md has the rules. Pure.
namespace qd::kube::dockerview {

/// The name of an emptyDir volume that stands for the socket. Every author of a pod can add it, so
/// by itself it shows only what that author may read anyway.
inline constexpr const char *kVolume = "0-docker-view";
/// A ConfigMap that does not exist. It keeps the pod from starting on a node without the view.
inline constexpr const char *kGuard = "docker-sock-needs-a-newer-quarterdeck-node";
/// "true" on a pod with the view, if its project runs Traefik, and on the pod of that Traefik.
inline constexpr const char *kForTraefik = "quarterdeck/view-for-traefik";
/// The label of an Ingress that stands for Traefik's labels: kYields, or kAsked if the user wants
/// it beside a Traefik.
inline constexpr const char *kRouteLabel = "app.quarterdeck/from-labels";
inline constexpr const char *kYields = "yields";
inline constexpr const char *kAsked = "asked";
/// The leader replaces kYields with this once a Traefik has the route. The ingress then does not
/// serve it, even without that Traefik, until a deployment applies kYields again.
inline constexpr const char *kWithheld = "withheld";
/// On such an Ingress: the UIDs of the Traefik workloads that its deployment deletes after applying
/// it. They do not make it kWithheld.
inline constexpr const char *kReplaces = "app.quarterdeck/replaces-proxy";
/// On the namespace kube-system: the Grants. There, no confined user can write them, and no
/// rollback, import, restore or removal of an application changes them.
inline constexpr const char *kGrants = "quarterdeck/docker-views";

/// What an admin has allowed the views of one application.
struct Grant {
    bool seesCluster = false; ///< applies only while its namespace is unconfined
    bool restarts = false;
    bool isTraefik = false; ///< it also sees other projects' traefik.* labels, and serves them

    bool operator==(const Grant &) const = default;
};
using Grants = QMap<QString, Grant>; ///< by NAMESPACE/NAME

Grants grantsOf(const QJsonObject &systemNamespace);
void storeGrants(QJsonObject &systemNamespace, const Grants &grants);
/// The applications that serve the labels of all unconfined projects, as text; usually empty.
QString traefiksOf(const Grants &grants);
/// Completes a sentence that starts with a service or an application.
QString describe(const Grant &grant);

/// Of a pod or its template.
bool hasView(const QJsonObject &pod);
/// Whether the pods of this Deployment or Job have kForTraefik.
bool isForTraefik(const QJsonObject &workload);
/// NAMESPACE/NAME, by the object's labels.
QString applicationOf(const QJsonObject &object);

/// How an Ingress relates to a Traefik that sees the cluster.
enum class RouteKind {
    Own,     ///< the user has asked for it
    Yields,  ///< Traefik serves its labels instead
    Earlier, ///< from labels that an earlier release has not stored whole, so Traefik gets none
};
RouteKind routeKindOf(const QJsonObject &ingress);
bool isWithheld(const QJsonObject &ingress);

/// What Docker knows of a Compose service beyond its pods. It is stored in a Secret, because labels
/// may hold passwords, and outside the pods' template, so that adding it restarts nothing.
struct Description {
    QString project; ///< as Compose spells it, like the next three
    QString service;
    QString containerName = {};
    QStringList networks = {};
    QStringList exposed = {}; ///< PORT/PROTOCOL
    StringMap labels = {};
    QString home = {}; ///< the namespace of the original; a copy must not get its requests

    static constexpr qsizetype kMaxBytes = 96 << 10; ///< in Base64

    static QString secretName(const QString &service) { return service + "-labels"; }
    QJsonObject toSecret() const;
    /// None if it is invalid or too large.
    static std::optional<Description> fromSecret(const QJsonObject &secret);
};

} // namespace qd::kube::dockerview
