// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/api/method.h"

#include <QJsonObject>

/// Invitations, and users who are confined to namespaces. `client` outlives each task.
namespace qd::users {

struct Request {
    QString name;
    QString role;
    QStringList namespaces; ///< empty: the whole cluster
    qint64 ttl = 0;         ///< seconds; 0: the default
    QString address;        ///< of a node, as the user reaches it
    QD_FIELDS(name, role, namespaces, ttl, address)
};

struct Invitation {
    QString text; ///< TOKEN@ADDRESS, or with namespaces a kubeconfig
    QDateTime expires;
    QD_FIELDS(text, expires)
};

struct ConfinedUser {
    QString name;
    QString role;
    QStringList namespaces;
    QDateTime expires;
    bool valid = false; ///< false after the expiry, and once the CA has been replaced
    QD_FIELDS(name, role, namespaces, expires, valid)
};

QJsonObject kubeconfigOf(
    const QString &name, const QJsonObject &cluster, const QJsonObject &user,
    const QString &ns = {});
/// The address that `client` is connected to.
QString addressOf(const session::Client &client);
/// The request's address defaults to `connectedTo`, or to that node's outside address.
Task<Invitation> invite(session::Client &client, Request request, QString connectedTo);
/// What people need for their first sign-in. It holds no secret.
Task<QString> signInLink(session::Client &client, QString connectedTo);
Task<api::Items<ConfinedUser>> listConfined(session::Client &client);
Task<> revokeConfined(session::Client &client, QString name);

} // namespace qd::users
