// SPDX-License-Identifier: GPL-3.0-or-later
// An older client may read, but not write:
//
//     before kOldestRelease   always: it would drop the parts of a record that it does not know
//     0.5                     from the migration on: without the switches, it would convert with
//                             the rules of 0.2 and mount the real docker.sock. Until then, the
//                             tasks of nodes that are not upgraded yet use it.
//
// Such a client also deploys by writing objects itself, so the rule covers all objects.
#include "agent/kube/server/client_release.h"

#include "agent/kube/core/system_namespace.h"
#include "agent/kube/server/engine/options.h"
#include "shared/base/release.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/site_guard.h"

namespace qd::kube::server {
namespace {

const QVersionNumber kLastReleaseWithSwitches{0, 5};

/// Whether the request stores something that the client has composed, or deletes something.
bool isClientChange(const State &state, const Call &call, const QStringList &path)
{
    // The agent itself carries out the gateway's methods, and the abort of a deployment.
    if (http::onlyReads(call.method) || path.value(0) == u"quarterdeck")
        return false;
    if (path.value(0) == u"quarterdeck-deployments")
        return call.method != http::Method::Patch;
    if (!queryText(call.query, "dryRun").isEmpty()) // part of a plan
        return false;

    const auto route = parseRoute(call.method, path, false, &state);
    if (!route) // it may belong to an APIService
        return true;
    const Endpoint endpoint = route->resource->endpoint;
    return endpoint != Endpoint::Review && endpoint != Endpoint::Token &&
           endpoint != Endpoint::Connect && endpoint != Endpoint::Proxy;
}

} // namespace

Task<> checkClientRelease(Cache &cache, CallPtr call, QStringList path)
{
    const QString product = QString::fromLatin1(call->header("User-Agent"));
    if (!product.startsWith(u"quarterdeck/"))
        co_return {};
    const QVersionNumber release = releaseOf(product.section(u'/', 1));
    if (release > kLastReleaseWithSwitches && release >= kOldestRelease)
        co_return {};
    if (!isClientChange(cache.state(), *call, path))
        co_return {};

    if (release >= kOldestRelease) {
        QD_CO_TRY(co_await syncCache(cache));
        if (!upgradeHistoryOf(cache.state()).isMigrated())
            co_return {};
    }
    // After 403, 404, 405 or 413, an older client would try to run the order itself.
    co_return fail(badRequestError(
        QStringLiteral("A client of version %1 can only read from this cluster. Upgrade qdctl or "
                       "the console to version %2")
            .arg(release.toString(), thisRelease().toString())));
}

} // namespace qd::kube::server
