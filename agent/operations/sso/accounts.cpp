// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/sso/accounts.h"

#include "agent/kube/kinds/rbac.h"
#include "agent/kube/server/engine/token.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/json.h"
#include "shared/net/security/trust.h"

namespace qd::sso {
namespace {

using kube::Kind;
using namespace kube::confined;

Task<kube::Written>
putObject(const kube::Context &cluster, Kind kind, const QJsonObject &object, bool dryRun = false)
{
    if (cluster.state().find(kube::keyOf(kind, object)))
        return cluster.api.update(kind, object, {.dryRun = dryRun});
    return cluster.api.create(kind, object, {.dryRun = dryRun});
}

/// Bindings that are right stay, because the person may have another session.
Task<> removeBindings(kube::Context cluster, QString account, QMap<QString, QString> keptRoles = {})
{
    const auto bindings = cluster.state().all(kube::rbac::kRoleBinding);
    for (const auto &entry : bindings) {
        const kube::Key &key = entry.first;
        if (entry.second->labels.value(kUserLabel) != account)
            continue;
        const QJsonObject kept = bindingOf(account, keptRoles.value(key.ns), key.ns);
        if (!keptRoles.contains(key.ns) || kube::stringAt(entry.second->json, "roleRef.name") !=
                                               kube::stringAt(kept, "roleRef.name"))
            QD_CO_TRY(co_await cluster.api.remove(key, kube::DeleteOptions()));
    }
    co_return {};
}

QList<QJsonObject> objectsInNamespace(const kube::Context &cluster, Kind kind, const QString &ns)
{
    QList<QJsonObject> objects;
    for (const kube::ObjectPtr &object : cluster.state().inNamespace(kind, ns))
        objects += object->json;
    return objects;
}

} // namespace

Task<> prepareNamespace(kube::Context cluster, QString ns, QString role)
{
    QD_CO_TRY(co_await cluster.cache.sync());
    QD_CO_TRY(co_await cluster.api.activate());
    const kube::ObjectPtr stored = cluster.state().find({Kind::Namespace, {}, ns});
    QD_CO_TRY_ASSIGN(object, preparedNamespace(stored ? stored->json : QJsonObject(), ns, role));
    if (object->isEmpty())
        co_return {};
    QD_CO_TRY_ASSIGN(trial, co_await putObject(cluster, Kind::Namespace, *object, true));
    QD_CO_TRY(require(trial->warnings.isEmpty(), trial->warnings.join("; ")));
    QD_CO_TRY(co_await putObject(cluster, Kind::Namespace, *object));
    co_return {};
}

Task<> prepareGrant(kube::Context cluster, QStringList namespaces, QString role)
{
    QD_CO_TRY(co_await cluster.cache.sync());
    for (const QString &ns : std::as_const(namespaces)) {
        const kube::ObjectPtr stored = cluster.state().find({Kind::Namespace, {}, ns});
        if (stored)
            QD_CO_TRY(checkConfinement(
                stored->json, role, objectsInNamespace(cluster, Kind::Pod, ns),
                objectsInNamespace(cluster, Kind::NetworkPolicy, ns)));
    }
    for (const QString &ns : std::as_const(namespaces))
        QD_CO_TRY(co_await prepareNamespace(cluster, ns, role));
    co_return {};
}

Task<QByteArray>
issueToken(kube::Context cluster, Person person, QDateTime expires, security::Authority ca)
{
    QD_CO_TRY(co_await prepareNamespace(cluster, kHome, "viewer"));
    const QStringList namespaces = person.roles.keys();
    const QString caId = security::keyId(QSslCertificate(ca.certificatePem()));
    QJsonObject object = accountOf(person.account, person.role, namespaces, expires, caId);
    kube::setEntry(object, "metadata.annotations", kPersonAnnotation, person.name);
    QD_CO_TRY_ASSIGN(account, co_await putObject(cluster, Kind::ServiceAccount, object));
    QD_CO_TRY(co_await removeBindings(cluster, person.account, person.roles));
    for (const QString &ns : namespaces) {
        const QJsonObject binding = bindingOf(person.account, person.roles[ns], ns);
        QD_CO_TRY(co_await prepareNamespace(cluster, ns, person.roles[ns]));
        QD_CO_TRY(co_await putObject(cluster, kube::rbac::kRoleBinding, binding));
    }
    QD_CO_TRY_ASSIGN(keys, kube::server::tokenKeysOf(ca.keyPem()));
    kube::server::TokenClaims claims{
        kHome, person.account, account->object->uid, {kube::server::kApiAudience}};
    claims.issuedSeconds = cluster.nowMs() / 1000;
    claims.expirySeconds = expires.toSecsSinceEpoch();
    co_return kube::server::signToken(claims, *keys);
}

Task<> removeAccounts(kube::Context cluster)
{
    QD_CO_TRY(co_await cluster.cache.sync());
    const auto accounts = cluster.state().inNamespace(Kind::ServiceAccount, kHome);
    for (const kube::ObjectPtr &account : accounts) {
        if (kube::annotationOf(account->json, kPersonAnnotation).isEmpty())
            continue;
        QD_CO_TRY(co_await removeBindings(cluster, account->key.name));
        QD_CO_TRY(co_await cluster.api.remove(account->key, kube::DeleteOptions()));
    }
    co_return {};
}

} // namespace qd::sso
