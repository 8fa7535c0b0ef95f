// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/grants.h"

#include "agent/cluster/control/admission.h"
#include "shared/net/security/access_id.h"
#include "shared/protocol/api/methods/invitations.h"
#include "shared/protocol/api/methods/sso.h"

#include <QJsonDocument>

namespace qd::access {
namespace {

Grant namespaceUserOf(const QString &path, const QJsonValue &metadata)
{
    const QJsonValue notes = metadata[u"annotations"];
    const QString created = metadata[u"creationTimestamp"].toString();
    return {
        .kind = Grant::Kind::NamespaceUser,
        .id = path + u'/' + metadata[u"uid"].toString(),
        .title = "the namespace user " + metadata[u"name"].toString(),
        .issuer = notes[api::kInviterAnnotation].toString(),
        .issuerName = notes[api::kInviterNameAnnotation].toString(),
        .created = QDateTime::fromString(created, Qt::ISODate).toSecsSinceEpoch()};
}

} // namespace

Grant grantOf(const QString &path, const QByteArray &value)
{
    const QJsonDocument json = QJsonDocument::fromJson(value);
    if (path.startsWith(kAccounts))
        return namespaceUserOf(path, json[u"metadata"]);

    const bool isForWorkers = path.startsWith(control::kWorkerTokens);
    const QString kind = isForWorkers ? QStringLiteral("worker") : json[u"kind"].toString();
    return {
        .kind = isForWorkers ? Grant::Kind::WorkerToken : Grant::Kind::Token,
        .id = path,
        .title = kind == control::kInvitationKind ? "the invitation of " + json[u"name"].toString()
                                                  : "a " + kind + " token",
        .issuer = json[u"issuer"].toString(),
        .issuerName = json[u"issuerName"].toString(),
        .created = json[u"created"].toInteger()};
}

bool endsWith(const Grant &grant, const QString &key, const KeyRecord &console)
{
    if (!console.revoked || grant.issuer.isEmpty())
        return false;
    const bool isIssuer = grant.issuer == security::accessId(key);

    // The cluster also revokes by itself: a removed voter's root, or all sessions after a change of
    // single sign-on. Nobody has agreed then that colleagues and future workers lose their access.
    if (!console.dismissed)
        return isIssuer && grant.kind == Grant::Kind::Token;

    // Each sign-in has a new key, and the person may sign in again after the revocation.
    const bool isSamePerson = console.name.startsWith(sso::kIdentityPrefix) &&
                              grant.issuerName == console.name &&
                              grant.created < *console.dismissed;
    return isIssuer || isSamePerson;
}

bool hasEnded(const State &state, const Grant &grant)
{
    for (const auto &[key, record] : state.keys.asKeyValueRange()) {
        if (endsWith(grant, key, record))
            return true;
    }
    return false;
}

} // namespace qd::access
