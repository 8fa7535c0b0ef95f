// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/string_utils.h"
#include "shared/formats/routes/traefik.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Lines of NAME=VALUE. A name with a dot is a setting of a middleware.
Finding readRouteOptions(const QByteArray &input)
{
    routes::Declaration declaration;
    routes::Declaration middleware;
    for (const QString &line : QString::fromUtf8(input).split(u'\n')) {
        const QString name = line.section(u'=', 0, 0);
        routes::declare(
            name.contains(u'.') ? middleware : declaration, name, line.section(u'=', 1));
    }
    if (!routes::addMiddleware(declaration, middleware))
        return {{}, "middleware"};
    const auto read = routes::parseOptions(declaration);
    if (!read)
        return {{}, read.error().text().left(14).toUtf8()};
    if (routes::isRestricted(declaration) == routes::describeRestrictions(*read).isEmpty())
        return {"a restriction has no effect", {}};
    for (const QString &word : read->allowed + read->denied + read->users.keys() +
                                   read->users.values() + read->identityHeaders +
                                   read->requestHeaders.keys() + read->responseHeaders.keys()) {
        if (!matchesWhole(word, R"([\w.:/@+=${}-]+)"))
            return {"a word could end its place in the configuration", {}};
    }
    const QStringList texts =
        read->requestHeaders.values() + read->responseHeaders.values() +
        QStringList{read->realm, read->signInUrl, read->prefix, read->authUrl.toEncoded()};
    return {
        matchesWhole(texts.join(u' '), "[ -~]*") ? "" : "a value has a control character",
        declaration.keys().join(u' ').toUtf8()};
}

QByteArrayList routeOptionsSeeds()
{
    return {
        "allow-list=10.0.0.0/8, fd00::/8\ndeny-list=10.0.0.1\nrate-limit=5/10s\nbody-limit=1Mi",
        "password=ann:a b\nusers=bob:$apr1$salt$0123456789012345678901\nauth-realm=A b",
        "auth-url=https://$host/a?b\nauth-signin=/in?rd=$request_uri\nauth-headers=A,B",
        "request-headers=A: b\nresponse-headers=C:\nstrip-prefix=/a/\nconnect-timeout=1m",
        "ratelimit.average=3\nratelimit.burst=7\nheaders.stsseconds=1\nheaders.framedeny=true"};
}

} // namespace

Target routeOptionsTarget()
{
    return {"route-options", routeOptionsSeeds, readRouteOptions};
}

} // namespace qd::fuzz
