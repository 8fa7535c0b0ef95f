// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/etcd/protection.h"

#include "agent/etcd/event_json.h"
#include "agent/etcd/key_request.h"
#include "agent/store/tree.h"
#include "shared/http/site_guard.h"
#include "shared/http/url.h"

#include <algorithm>
#include <array>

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
constexpr QLatin1String kSecretsPrefix("/registry/secrets");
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

Protection readProtection(const QString &key, bool recursive)
{
    if (isAtOrBelow(key, kSecretsPrefix))
        return Protection::Denied;
    // A plain listing of the root stops at /registry.
    const bool reachesSecrets = isAtOrBelow(kSecretsPrefix, key) && (recursive || key.size() > 1);
    return reachesSecrets ? Protection::Filtered : Protection::None;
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

bool isSecretKey(QByteArrayView key)
{
    return isAtOrBelow(key, QByteArrayView(kSecretsPrefix.data(), kSecretsPrefix.size()));
}

bool isKeysPath(QByteArrayView path)
{
    return isAtOrBelow(path, kKeysPath);
}

Protection keyProtection(http::Method method, const QString &key, bool recursive)
{
    const QString path = store::cleanPath(key);
    return http::onlyReads(method) ? readProtection(path, recursive)
                                   : writeProtection(path, method);
}

bool isProtectedRange(const QByteArray &begin, const QByteArray &end, bool writes)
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
                  : reaches(kSecretsPrefix);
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
                                ? QStringLiteral("read secrets")
                                : QStringLiteral("change protected keys");
    const Error error = store::etcdError(110, http::denialMessage(request, attempt), 0);
    return {403, json + "X-Etcd-Index: 0\r\n", keyError(error).body};
}

} // namespace qd::etcd
