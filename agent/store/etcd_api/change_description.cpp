// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/change_description.h"

#include "agent/store/etcd_api/auth/gate.h"
#include "agent/store/etcd_api/member_pages.h"
#include "agent/store/v2/tree.h"
#include "shared/net/http/access.h"

#include <QStringList>
#include <array>

namespace qd::etcd {

namespace {

constexpr qsizetype kMaxReportedUserName = 64;

struct AuditedRoute {
    QByteArrayView path; ///< what follows it is the target
    http::Method method;
    const char *action;
};

constexpr std::array<AuditedRoute, 10> kAuditedRoutes{{
    {"/v2/members", http::Method::Post, "member.add"},
    {"/v2/members", http::Method::Put, "member.update"},
    {"/v2/members", http::Method::Delete, "member.remove"},
    {"/v2/auth/users", http::Method::Put, "user.set"},
    {"/v2/auth/users", http::Method::Delete, "user.delete"},
    {"/v2/auth/roles", http::Method::Put, "role.set"},
    {"/v2/auth/roles", http::Method::Delete, "role.delete"},
    {"/v2/auth/enable", http::Method::Put, "auth.enable"},
    {"/v2/auth/enable", http::Method::Delete, "auth.disable"},
    {"/config/local/log", http::Method::Put, "log.level"},
}};

http::Change
etcdChange(const http::Request &request, const char *action, QString target, bool authEnabled)
{
    QString caller = http::callerName(request);
    if (const auth::Claim claim = auth::Claim::of(request); authEnabled && claim.valid)
        caller += QStringLiteral(", etcd user \"%1\"").arg(claim.name.left(kMaxReportedUserName));
    return {caller, QStringLiteral("etcd"), QLatin1String(action), std::move(target)};
}

/// A new member has no ID yet, so its peer URLs name it.
QString newMemberName(const http::Request &request)
{
    const auto urls = readPeerUrls(request.body);
    return urls ? urlsOf(*urls).join(u',') : QString();
}

} // namespace

http::Change describeKeyChange(const http::Request &request, const QString &key, bool authEnabled)
{
    const char *const action = request.method == http::Method::Delete ? "key.delete"
                               : request.method == http::Method::Post ? "key.create"
                                                                      : "key.set";
    return etcdChange(request, action, store::cleanPath(key), authEnabled);
}

std::optional<http::Change>
describeRouteChange(const http::Request &request, QByteArrayView path, bool authEnabled)
{
    for (const AuditedRoute &route : kAuditedRoutes) {
        if (route.method != request.method || !path.startsWith(route.path))
            continue;
        const QByteArrayView rest = path.sliced(route.path.size());
        if (!rest.isEmpty() && !rest.startsWith('/'))
            continue;
        const QString target = route.method == http::Method::Post
                                   ? newMemberName(request)
                                   : store::cleanPath(QString::fromUtf8(rest)).mid(1);
        // The log level is set without authentication, so no user name has been verified.
        return etcdChange(request, route.action, target, authEnabled && path.startsWith("/v2/"));
    }
    return std::nullopt;
}

} // namespace qd::etcd
