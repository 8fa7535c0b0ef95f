// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/token_policy.h"

#include "agent/kube/kinds/csi.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

QString serviceAccountOf(const Object &pod)
{
    const QString name = stringAt(pod.json, "spec.serviceAccountName");
    return name.isEmpty() ? QStringLiteral("default") : name;
}

Result<ObjectPtr>
findBoundObject(const State &state, const QString &ns, const QJsonObject &reference)
{
    const QString kind = stringAt(reference, "kind");
    const QString version = stringAt(reference, "apiVersion");
    if (version.contains(u'/') || (kind != u"Pod" && kind != u"Secret" && kind != u"Node"))
        return fail(
            badRequestError(QStringLiteral("cannot bind token to object of type %1, Kind=%2")
                                .arg(version.contains(u'/') ? version : u'/' + version, kind)));
    const QString name = stringAt(reference, "name");
    const Key key = kind == u"Node" ? Key{Kind::Node, {}, name}
                                    : Key{kind == u"Pod" ? Kind::Pod : Kind::Secret, ns, name};
    const ObjectPtr object = state.find(key);
    if (!object)
        return fail(notFoundError(key));
    if (const QString uid = stringAt(reference, "uid"); !uid.isEmpty() && uid != object->uid)
        return fail(conflictError(
            key, QStringLiteral("the UID in the bound object reference (%1) does not match the UID "
                                "in record. The object might have been deleted and then recreated")
                     .arg(uid)));
    return object;
}

Result<void> bindToken(TokenClaims &claims, const State &state, const Object &object)
{
    const TokenObject named{object.key.name, object.uid};
    if (object.key.kind != Kind::Pod) {
        (object.key.kind == Kind::Node ? claims.node : claims.secret) = named;
        return {};
    }
    if (serviceAccountOf(object) != claims.name)
        return fail(badRequestError(
            QStringLiteral("cannot bind token for serviceaccount \"%1\" to pod running with "
                           "different serviceaccount name.")
                .arg(claims.name)));
    const ObjectPtr node = state.find({Kind::Node, {}, object.nodeName});
    claims.pod = named;
    claims.node = {object.nodeName, node ? node->uid : QString()};
    if (claims.expirySeconds - claims.issuedSeconds == kExtendedTokenSeconds &&
        claims.audiences == QStringList{kApiAudience})
        claims.warnAfterSeconds =
            std::exchange(claims.expirySeconds, claims.issuedSeconds + kMaxTokenSeconds);
    return {};
}

bool keepsTokenValid(const ObjectPtr &object, const QString &uid, qint64 nowSeconds)
{
    if (!object || object->uid != uid)
        return false;
    if (!object->deleting)
        return true;
    const auto deletionMs = parseTime(stringAt(object->json, "metadata.deletionTimestamp"));
    return nowSeconds <= deletionMs.value_or(0) / 1000 + kTokenDeletionGraceSeconds;
}

} // namespace

Result<TokenClaims>
claimsForRequest(const State &state, const Key &account, const QJsonObject &spec, qint64 nowSeconds)
{
    const qint64 seconds =
        std::min(integerAt(spec, "expirationSeconds", kDefaultTokenSeconds), kMaxTokenSeconds);
    if (seconds < kMinTokenSeconds)
        return fail(badRequestError(
            "spec.expirationSeconds: may not specify a duration less than 10 minutes"));
    const ObjectPtr stored = state.find(account);
    if (!stored)
        return fail(notFoundError(account));
    TokenClaims claims{account.ns, account.name,        stored->uid, stringsAt(spec, "audiences"),
                       nowSeconds, nowSeconds + seconds};
    if (claims.audiences.isEmpty())
        claims.audiences.append(kApiAudience);
    if (const QJsonObject reference = objectAt(spec, "boundObjectRef"); !reference.isEmpty()) {
        QD_TRY_ASSIGN(object, findBoundObject(state, account.ns, reference));
        QD_TRY(bindToken(claims, state, **object));
    }
    return claims;
}

Result<TokenClaims> claimsForPod(
    const State &state, const QString &nodeName, const PodTokenRequest &request, qint64 nowSeconds)
{
    const ObjectPtr pod = state.find(request.pod);
    // One error for all of these, so that a node learns nothing about the pods of others.
    if (!pod || pod->uid != request.uid || nodeName.isEmpty() || pod->nodeName != nodeName)
        return fail(forbiddenError(request.pod, "the pod is not bound to this node"));
    if (!(tokenSpecsOf(pod->json) + kinds::csiTokenSpecsOf(state, pod->json))
             .contains(request.spec))
        return fail(forbiddenError(request.pod, "no volume of the pod names such a token"));
    QJsonObject spec{
        {"expirationSeconds", request.spec.seconds},
        {"boundObjectRef", QJsonObject{{"kind", "Pod"}, {"name", request.pod.name}}}};
    if (!request.spec.audience.isEmpty())
        spec.insert(u"audiences", QJsonArray{request.spec.audience});
    const Key account{Kind::ServiceAccount, request.pod.ns, serviceAccountOf(*pod)};
    return claimsForRequest(state, account, spec, nowSeconds);
}

Result<void> checkTokenObjects(const State &state, const TokenClaims &claims, qint64 nowSeconds)
{
    const auto isValid = [&](Kind kind, const QString &ns, const TokenObject &object) {
        return object.name.isEmpty() ||
               keepsTokenValid(state.find({kind, ns, object.name}), object.uid, nowSeconds);
    };
    const ObjectPtr account = state.find({Kind::ServiceAccount, claims.ns, claims.name});
    if (keepsTokenValid(account, claims.uid, nowSeconds) &&
        isValid(Kind::Pod, claims.ns, claims.pod) &&
        isValid(Kind::Secret, claims.ns, claims.secret) &&
        (!claims.pod.name.isEmpty() || isValid(Kind::Node, {}, claims.node)))
        return {};
    return fail(invalidTokenError("service account token has been invalidated"));
}

User userOfToken(const TokenClaims &claims)
{
    User user;
    user.privilege = Privilege::ServiceAccount;
    user.name = user.auditName = claims.userName();
    user.groups = {
        "system:serviceaccounts", "system:serviceaccounts:" + claims.ns, "system:authenticated"};
    user.uid = claims.uid;
    const auto add = [&user](const char *key, const QString &value) {
        if (!value.isEmpty())
            user.extra.insert(QStringLiteral("authentication.kubernetes.io/") + key, {value});
    };
    add("pod-name", claims.pod.name);
    add("pod-uid", claims.pod.uid);
    add("node-name", claims.node.name);
    add("node-uid", claims.node.uid);
    add("credential-id", claims.id.isEmpty() ? QString() : "JTI=" + claims.id);
    return user;
}

} // namespace qd::kube::server
