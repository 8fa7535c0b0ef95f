// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/handlers.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

QJsonObject selfReviewStatus(const User &user)
{
    QJsonObject info{{"username", user.name}, {"groups", QJsonArray::fromStringList(user.groups)}};
    if (!user.uid.isEmpty())
        info.insert("uid", user.uid);
    for (auto entry = user.extra.begin(); entry != user.extra.end(); ++entry)
        setEntry(info, "extra", entry.key(), QJsonArray::fromStringList(*entry));
    return {{"userInfo", info}};
}

Result<QJsonObject> rulesReviewStatus(const State &state, const User &user, const QJsonObject &spec)
{
    const QString ns = stringAt(spec, "namespace");
    if (ns.isEmpty())
        return fail(badRequestError("no namespace on request"));
    QJsonArray forResources;
    QJsonArray forPaths;
    for (const QJsonObject &rule : allowedRules(state, user, ns))
        (rule.contains(u"nonResourceURLs") ? forPaths : forResources).append(rule);
    return QJsonObject{
        {"resourceRules", forResources}, {"nonResourceRules", forPaths}, {"incomplete", false}};
}

Result<rbac::Action> reviewedAction(const QJsonObject &spec)
{
    if (spec.contains("resourceAttributes") == spec.contains("nonResourceAttributes"))
        return fail(badRequestError(
            "exactly one of nonResourceAttributes or resourceAttributes must be specified"));
    if (spec.contains("nonResourceAttributes"))
        return rbac::Action{
            .verb = stringAt(spec, "nonResourceAttributes.verb"),
            .path = stringAt(spec, "nonResourceAttributes.path")};
    const QJsonObject target = objectAt(spec, "resourceAttributes");
    QString resource = stringAt(target, "resource");
    if (const QString subresource = stringAt(target, "subresource"); !subresource.isEmpty())
        resource += u'/' + subresource;
    return rbac::Action{
        stringAt(target, "verb"), stringAt(target, "group"), resource, stringAt(target, "name"),
        stringAt(target, "namespace")};
}

Result<QJsonObject>
accessReviewStatus(const State &state, const Call &call, const QJsonObject &spec)
{
    QD_TRY_ASSIGN(action, reviewedAction(spec));
    User user = call.user;
    if (!call.route.resource->kindName.startsWith(u"Self")) {
        user = namedUser(stringAt(spec, "user"), stringsAt(spec, "groups"));
        if (user.name.isEmpty() && user.groups.isEmpty())
            return fail(badRequestError("at least one of user or group must be specified"));
    }
    if (call.route.resource->namespaced && action->ns != call.route.ns)
        return fail(
            badRequestError("spec.resourceAttributes.namespace must match metadata.namespace"));
    return QJsonObject{{"allowed", isAllowed(state, user, *action)}};
}

} // namespace

Task<http::Response> serveReview(const Context &context, CallPtr call)
{
    auto review = decodeObject(*call);
    QD_CO_TRY(review);
    const QString &kind = call->route.resource->kindName;
    const bool readsBindings =
        kind != u"SelfSubjectReview" &&
        !(kind.startsWith(u"Self") && call->user.privilege == Privilege::Operator);
    // Without a quorum, requests too are authorized by this node's last state.
    if (readsBindings)
        ignore(co_await context.cache.sync());
    const QJsonObject spec = objectAt(*review, "spec");
    Result<QJsonObject> status;
    if (kind == u"SelfSubjectReview")
        status = selfReviewStatus(call->user);
    else if (kind == u"SelfSubjectRulesReview")
        status = rulesReviewStatus(context.state(), call->user, spec);
    else
        status = accessReviewStatus(context.state(), *call, spec);
    QD_CO_TRY(status);
    review->insert("status", *status);
    co_return jsonResponse(201, *review);
}

} // namespace qd::kube::server
