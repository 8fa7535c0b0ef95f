// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QDateTime>
#include <QJsonObject>

/// The objects of a user who is confined to namespaces, by an invitation or by single sign-on.
namespace qd::kube::confined {

inline const QString kHome = "quarterdeck-users";
inline const QString kUserLabel = "quarterdeck/user";
inline const QString kPersonAnnotation = "quarterdeck/person"; ///< marks single sign-on
/// On a namespace. With any value but kOpenNetwork, its pods reach only what is open to them.
inline const QString kNetworkLabel = "quarterdeck/network";
inline const QString kConfinedNetwork = "confined";
inline const QString kOpenNetwork = "open";

Result<void> checkScope(const QString &role, const QStringList &namespaces);
/// The namespace with a Pod Security level that keeps `role` from becoming root on the nodes,
/// and with kNetworkLabel if it may create pods.
/// `stored` is empty for a missing namespace, and the result is empty if nothing has to change.
Result<QJsonObject> preparedNamespace(QJsonObject stored, const QString &ns, const QString &role);
/// Refuses if preparedNamespace() would confine pods that may depend on the rest of the cluster.
/// Those of an isolated application pass. `pods` and `policies` are those of the namespace.
Result<void> checkConfinement(
    const QJsonObject &stored, const QString &role, const QList<QJsonObject> &pods,
    const QList<QJsonObject> &policies);
/// The annotations are only for listings; the bindings and the token decide.
QJsonObject accountOf(
    const QString &user, const QString &role, const QStringList &namespaces,
    const QDateTime &expires, const QString &caId);
QJsonObject bindingOf(const QString &user, const QString &role, const QString &ns);
/// The namespaces among `objects` that lack kNetworkLabel, although one of the RoleBindings among
/// them lets a confined user create pods there.
QStringList namespacesToConfine(const QList<QJsonObject> &objects);

} // namespace qd::kube::confined
