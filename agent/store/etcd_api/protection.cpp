// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/protection.h"

#include "agent/store/etcd_api/event_json.h"
#include "agent/store/etcd_api/key_request.h"
#include "agent/store/v2/tree.h"
#include "shared/net/http/client.h"
#include "shared/net/http/site_guard.h"
#include "shared/net/http/url.h"

#include <algorithm>
#include <array>
#include <span>

namespace qd::etcd {

namespace {

/// Whoever writes below one of these can run code on a node, reboot it or redirect its traffic.
constexpr std::array<QLatin1String, 6> kProtectedPrefixes{
    QLatin1String("/_coreos.com"),             // fleet
    QLatin1String("/_qd"),                     // join tokens, users and roles
    QLatin1String("/calico"),                  // network policy
    QLatin1String("/coreos.com/network"),      // the overlay network
    QLatin1String("/coreos.com/updateengine"), // locksmith and updates
    QLatin1String("/registry"),                // pods
};
/// ConfigMaps, variables and custom objects hold credentials too.
constexpr QLatin1String kSecretsPrefix("/registry");
/// A worker receives its part of these through its feed, which applies the read policy.
constexpr std::array<QLatin1String, 2> kClusterDataPrefixes{
    QLatin1String("/_coreos.com"), QLatin1String("/registry")};
constexpr QByteArrayView kKeysPath = "/v2/keys";

/// Both paths are normalized.
template <class Path, class Directory>
bool isAtOrBelow(const Path &path, const Directory &directory)
{
    if (directory.size() == 1)
        return true;
    const bool endsThere = path.size() == directory.size() ||
                           (path.size() > directory.size() && path[directory.size()] == u'/');
    return endsThere && path.startsWith(directory);
}

std::span<const QLatin1String> prefixesOf(Hidden hidden)
{
    if (hidden == Hidden::ClusterData)
        return kClusterDataPrefixes;
    return {&kSecretsPrefix, hidden == Hidden::Secrets ? 1U : 0U};
}

Protection readProtection(const QString &key, bool recursive, Hidden hidden)
{
    // A plain listing of the root stops at /registry.
    const bool goesDeep = recursive || key.size() > 1 || hidden == Hidden::ClusterData;
    Protection protection = Protection::None;
    for (const QLatin1String prefix : prefixesOf(hidden)) {
        if (isAtOrBelow(key, prefix))
            return Protection::Denied;
        if (goesDeep && isAtOrBelow(prefix, key))
            protection = Protection::Filtered;
    }
    return protection;
}

Protection writeProtection(const QString &key, http::Method method)
{
    // Deleting an ancestor, giving it a TTL or creating it as a file affects all that is below.
    // POST only adds a numbered key to it.
    const bool changesKeyItself = method != http::Method::Post;
    const bool isProtected = std::any_of(
        kProtectedPrefixes.begin(), kProtectedPrefixes.end(), [&](QLatin1String prefix) {
            return isAtOrBelow(key, prefix) || (changesKeyItself && isAtOrBelow(prefix, key));
        });
    return isProtected ? Protection::Denied : Protection::None;
}

} // namespace

Hidden hiddenFrom(const http::Request &request)
{
    const bool isRelayed =
        request.client != nullptr && request.client->peer().kind == http::Peer::Kind::Relayed;
    return isRelayed ? Hidden::ClusterData : Hidden::Secrets;
}

bool isHiddenKey(QByteArrayView key, Hidden hidden)
{
    return std::ranges::any_of(prefixesOf(hidden), [key](QLatin1String prefix) {
        return isAtOrBelow(key, QByteArrayView(prefix.data(), prefix.size()));
    });
}

const char *readAttempt(Hidden hidden)
{
    return hidden == Hidden::ClusterData ? "read the cluster's own keys"
                                         : "read Kubernetes objects";
}

bool isKeysPath(QByteArrayView path)
{
    return isAtOrBelow(path, kKeysPath);
}

Protection keyProtection(http::Method method, const QString &key, bool recursive, Hidden hidden)
{
    const QString path = store::cleanPath(key);
    return http::onlyReads(method) ? readProtection(path, recursive, hidden)
                                   : writeProtection(path, method);
}

bool isProtectedRange(const QByteArray &begin, const QByteArray &end, bool writes, Hidden hidden)
{
    const auto reaches = [&](QLatin1String prefix) {
        const QByteArrayView directory(prefix.data(), prefix.size());
        if (isAtOrBelow(QByteArrayView(begin), directory))
            return true;
        // Otherwise the range must contain the directory's own key, or the first key below it.
        const auto contains = [&](QByteArrayView key) {
            return QByteArrayView(begin) <= key && (end.isEmpty() || key < QByteArrayView(end));
        };
        return contains(directory) ||
               (begin.startsWith(directory) && contains(QByteArray(directory.toByteArray() + '/')));
    };
    return writes ? std::any_of(kProtectedPrefixes.begin(), kProtectedPrefixes.end(), reaches)
                  : std::ranges::any_of(prefixesOf(hidden), reaches);
}

Protection requestProtection(const http::Request &request)
{
    const auto decoded = http::percentDecoded(request.path);
    const QByteArray path = decoded ? http::cleanedPath(*decoded) : QByteArray();
    if (!isKeysPath(path))
        return http::onlyReads(request.method) ? Protection::None : Protection::Denied;
    const QByteArrayView key = QByteArrayView(path).sliced(kKeysPath.size());
    const auto parsed = readKeyRequest(request, key);
    return keyProtection(request.method, QString::fromUtf8(key), !parsed || parsed->recursive());
}

http::Response denialResponse(const http::Request &request, bool isKeyRequest)
{
    const QByteArray json = "Content-Type: application/json\r\n";
    if (!isKeyRequest) {
        const QString attempt = QStringLiteral("change members, users, roles or settings");
        return {403, json, messageJson(http::denialMessage(request, attempt).toUtf8())};
    }
    const QString attempt = http::onlyReads(request.method)
                                ? QString::fromLatin1(readAttempt(hiddenFrom(request)))
                                : QStringLiteral("change protected keys");
    const Error error = store::etcdError(110, http::denialMessage(request, attempt), 0);
    return {403, json + "X-Etcd-Index: 0\r\n", keyError(error).body};
}

} // namespace qd::etcd
