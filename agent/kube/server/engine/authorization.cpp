// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/authorization.h"

#include "agent/kube/server/engine/listing.h"
#include "agent/kube/server/engine/token.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

const QStringList kDiscoveryRoots{"/api", "/apis", "/openapi"};

Privilege requiredPrivilege(const rbac::Action &action)
{
    const QString &verb = action.verb;
    if (!action.path.isEmpty()) {
        if (verb != u"get")
            return Privilege::Operator;
        if (isAllowedPath(Privilege::Anonymous, action.path))
            return Privilege::Anonymous;
        // Other servers have their own paths, such as /metrics, reviewed here.
        return kDiscoveryRoots.contains(action.path.section(u'/', 0, 1)) ? Privilege::ServiceAccount
                                                                         : Privilege::LocalUser;
    }
    static const QStringList selfReviews{
        "selfsubjectaccessreviews", "selfsubjectreviews", "selfsubjectrulesreviews"};
    if (verb == u"create" && selfReviews.contains(action.resource))
        return Privilege::ServiceAccount;
    const QString resource = action.resource.section(u'/', 0, 0);
    const QString subresource = action.resource.section(u'/', 1);
    const bool reads = verb == u"get" || verb == u"list" || verb == u"watch";
    // Only the core group has Secrets, but no group of a review may make them look readable.
    if (!reads || resource == u"secrets" || resource == u"*")
        return Privilege::Operator;
    if (subresource.isEmpty() || subresource == u"status" || subresource == u"scale" ||
        subresource == u"approval")
        return Privilege::LocalUser;
    return subresource == u"log" ? Privilege::Viewer : Privilege::Operator;
}

} // namespace

User namedUser(const QString &name, const QStringList &groups)
{
    Privilege privilege = Privilege::ServiceAccount;
    if (groups.contains(u"quarterdeck:admin") || groups.contains(u"quarterdeck:operator") ||
        groups.contains(u"system:masters"))
        privilege = Privilege::Operator;
    else if (groups.contains(u"quarterdeck:viewer"))
        privilege = Privilege::Viewer;
    else if (name == User().name)
        privilege = Privilege::Anonymous;
    return {privilege, name, groups};
}

Requester requesterOf(const User &user)
{
    return {
        user.certificate.isEmpty() ? user.name : "quarterdeck:" + user.certificate, user.groups,
        user.uid, user.extra};
}

bool isAllowed(const State &state, const User &user, const rbac::Action &action)
{
    // The only binding that applies without credentials is one that publishes the tokens' keys.
    if (user.privilege == Privilege::Anonymous && isIssuerPath(action.path))
        return rbac::allows(state, {user.name, {"system:unauthenticated"}}, action);
    return user.privilege >= requiredPrivilege(action) ||
           (user.privilege != Privilege::Anonymous &&
            rbac::allows(state, requesterOf(user), action));
}

QList<QJsonObject> allowedRules(const State &state, const User &user, const QString &ns)
{
    const auto rule = [](const QJsonArray &verbs, const QString &group, const QString &resource) {
        return QJsonObject{
            {"verbs", verbs},
            {"apiGroups", QJsonArray{group}},
            {"resources", QJsonArray{resource}}};
    };
    const auto pathRule = [](const QString &verb, const QStringList &paths) {
        return QJsonObject{
            {"verbs", QJsonArray{verb}}, {"nonResourceURLs", QJsonArray::fromStringList(paths)}};
    };
    if (user.privilege == Privilege::Operator)
        return {rule({"*"}, "*", "*"), pathRule("*", {"*"})};
    QStringList paths{"/healthz", "/livez", "/readyz", "/version"};
    for (const QString &root : kDiscoveryRoots)
        paths << root << root + "/*";
    QList<QJsonObject> rules{
        pathRule("get", user.privilege >= Privilege::LocalUser ? QStringList{"*"} : paths)};
    for (const ApiResource &resource : apiResources()) {
        QJsonArray verbs;
        for (const Verb verb : resource.verbs) {
            if (user.privilege >=
                requiredPrivilege({verbName(verb), resource.group, resource.name()}))
                verbs.append(verbName(verb));
        }
        if (!verbs.isEmpty())
            rules.append(rule(verbs, resource.group, resource.name()));
    }
    return rules + rbac::rulesOf(state, requesterOf(user), ns);
}

bool isIssuerPath(const QString &path)
{
    return path == kIssuerPath || path == kKeySetPath;
}

bool isAllowedPath(Privilege privilege, const QString &path)
{
    return privilege > Privilege::Anonymous || path == u"/version" || path == u"/healthz" ||
           path == u"/livez" || path == u"/readyz";
}

rbac::Action actionOf(const Route &route, const QString &fieldSelector)
{
    const ApiResource &resource = *route.resource;
    // A WebSocket starts with a GET, but a role that only reads must not run commands.
    const Verb verb = resource.endpoint == Endpoint::Connect ? Verb::Create : route.verb;
    rbac::Action action{verbName(verb), resource.group, resource.name(), route.name, route.ns};
    if (resource.group.isEmpty() && resource.plural == u"namespaces")
        action.ns = route.name;
    if (route.name.isEmpty() && (verb == Verb::List || verb == Verb::Watch)) {
        const auto fields = parseFieldSelector(resource, fieldSelector);
        for (const FieldRequirement &field : fields.value_or(QList<FieldRequirement>())) {
            if (field.path == "metadata.name" && !field.negated)
                action.name = field.value;
        }
    }
    return action;
}

Error unauthorizedError(const QString &why)
{
    return statusError(401, "Unauthorized", why.isEmpty() ? QStringLiteral("Unauthorized") : why);
}

} // namespace qd::kube::server
