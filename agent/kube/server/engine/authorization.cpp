// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/authorization.h"

#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

Privilege requiredPrivilege(const Attributes &attributes)
{
    const auto &[verb, group, resource, subresource] = attributes;
    if (verb == u"create" &&
        (resource == u"selfsubjectaccessreviews" || resource == u"selfsubjectreviews"))
        return Privilege::ServiceAccount;
    const bool reads = verb == u"get" || verb == u"list" || verb == u"watch";
    // Only the core group has Secrets, but no group of a review may make them look readable.
    if (!reads || resource == u"secrets" || resource == u"*" || resource.contains(u'/'))
        return Privilege::Operator;
    if (subresource.isEmpty() || subresource == u"status" || subresource == u"scale")
        return Privilege::LocalUser;
    return subresource == u"log" ? Privilege::Viewer : Privilege::Operator;
}

} // namespace

bool isAllowed(Privilege privilege, const Attributes &attributes)
{
    return privilege >= requiredPrivilege(attributes);
}

bool isAllowedPath(Privilege privilege, const QString &path)
{
    return privilege > Privilege::Anonymous || path == u"/version" || path == u"/healthz" ||
           path == u"/livez" || path == u"/readyz";
}

Result<void> authorize(const User &user, const Route &route)
{
    const ApiResource &resource = *route.resource;
    const QString verb = verbName(route.verb);
    if (isAllowed(user.privilege, {verb, resource.group, resource.plural, resource.subresource}))
        return {};
    QString subject = resource.plural;
    QJsonObject details{{"kind", resource.plural}};
    if (!resource.group.isEmpty()) {
        subject += u'.' + resource.group;
        details.insert("group", resource.group);
    }
    if (!route.name.isEmpty()) {
        subject += " \"" + route.name + u'"';
        details.insert("name", route.name);
    }
    const QString scope = route.ns.isEmpty() ? QStringLiteral("at the cluster scope")
                                             : "in the namespace \"" + route.ns + u'"';
    return fail(statusError(
        403, "Forbidden",
        QStringLiteral(R"(%1 is forbidden: User "%2" cannot %3 resource "%4" in API group "%5" %6)")
            .arg(subject, user.name, verb, resource.name(), resource.group, scope),
        details));
}

Error unauthorizedError(const QString &why)
{
    return statusError(401, "Unauthorized", why.isEmpty() ? QStringLiteral("Unauthorized") : why);
}

} // namespace qd::kube::server
