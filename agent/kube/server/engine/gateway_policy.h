// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/authorization.h"

#include <QCborMap>

/// The control methods and collections that a user who is confined to namespaces may use, and what
/// that user sees of their results. Pure.
namespace qd::kube::server {

struct GatewayRule {
    enum Use { Collection, Read, Change };
    /// Removes what concerns other namespaces. Returns false if that is the whole row.
    using Filter = bool (*)(QCborMap &row, const QStringList &namespaces);

    const char *name;
    Use use;
    Filter filter = nullptr;
    /// The namespace that a request acts on. Null: it needs the right in any namespace.
    QString (*target)(const QJsonObject &request) = nullptr;

    /// Filters the `items` of a reply, or else the reply itself.
    QCborMap visiblePart(QCborMap reply, const QStringList &namespaces) const;
};

/// Empty unless the user was invited: no workload's service account gains anything here.
QStringList gatewayNamespaces(const State &state, const User &user, GatewayRule::Use use);
/// Fails with code::unsupported or code::denied.
Result<GatewayRule> admitToGateway(
    const State &state, const User &user, const QString &name, const QJsonObject &request);

} // namespace qd::kube::server
