// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/registry_probe.h"

#include "agent/containers/images/engine/documents.h"
#include "shared/base/retry_after.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/net/http/network_reply.h"
#include "shared/os/home_directory.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QNetworkAccessManager>
#include <QNetworkProxy>
#include <QNetworkReply>
#include <QSslConfiguration>
#include <QUrlQuery>

namespace qd::images {
namespace {

QStringList filesIn(const QString &directory, const QString &pattern)
{
    QStringList paths;
    for (const QFileInfo &file : QDir(directory).entryInfoList({pattern}, QDir::Files, QDir::Name))
        paths.append(file.filePath());
    return paths;
}

Result<QByteArrayList> readRegistrySettings()
{
    const QString own = homeDirectory() + "/.config/containers/registries.conf";
    const QString system = QStringLiteral("/etc/containers/registries.conf");
    const QStringList first = QFileInfo::exists(own)
                                  ? QStringList{own}
                                  : QStringList{system} + filesIn(system + ".d", "*.conf");
    QByteArrayList texts;
    for (const QString &path : first + filesIn(own + ".d", "*.conf")) {
        const auto text = readFileBytes(path, kMaxConfigFileBytes);
        if (!text && text.error().code != code::notFound)
            return fail(text.error());
        texts.append(text.value_or(QByteArray()));
    }
    return texts;
}

QByteArray basicAuthorization(const QJsonObject &authFile, const Reference &reference)
{
    const QString home = homeDirectory();
    QString auth = authInFile(authFile, reference);
    for (const QString &path :
         {qEnvironmentVariable("XDG_CONFIG_HOME", home + "/.config") + "/containers/auth.json",
          qEnvironmentVariable("DOCKER_CONFIG", home + "/.docker") + "/config.json"}) {
        if (!auth.isEmpty())
            break;
        const auto file = readTextFile(path, kMaxConfigFileBytes).and_then([&](const auto &text) {
            return parseDocument(text, path);
        });
        auth = file ? authInFile(file->object(), reference) : QString();
    }
    // Encoded again, so that the header cannot contain a line break.
    return auth.isEmpty() ? QByteArray()
                          : "Basic " + QByteArray::fromBase64(auth.toLatin1()).toBase64();
}

QNetworkRequest probeRequest(const PullSource &source)
{
    constexpr int timeoutMs = 10'000;
    const Reference &name = source.reference;
    const QString host = name.registry == kDockerHub ? "registry-1.docker.io" : name.registry;
    QNetworkRequest request(QUrl(
        "https://" + host + "/v2/" + name.repository + "/manifests/" + name.tag + name.digest));
    request.setTransferTimeout(timeoutMs);
    request.setAttribute(
        QNetworkRequest::RedirectPolicyAttribute, QNetworkRequest::ManualRedirectPolicy);
    QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
    for (const QString &parent :
         QStringList{homeDirectory() + "/.config/containers", "/etc/containers", "/etc/docker"}) {
        for (const QString &path : filesIn(parent + "/certs.d/" + name.registry, "*.crt"))
            tls.addCaCertificates(path);
    }
    if (source.isInsecure)
        tls.setPeerVerifyMode(QSslSocket::VerifyNone);
    request.setSslConfiguration(tls);
    return request;
}

/// Follows redirects. Qt would either refuse another origin, or send it the credentials.
Task<http::FinishedReply>
sendProbe(QNetworkAccessManager *network, QNetworkRequest request, bool isHead)
{
    if (request.url().path().contains(u"/manifests/"))
        request.setRawHeader(
            "Accept", "application/vnd.oci.image.manifest.v1+json, "
                      "application/vnd.oci.image.index.v1+json, "
                      "application/vnd.docker.distribution.manifest.v2+json, "
                      "application/vnd.docker.distribution.manifest.list.v2+json");
    constexpr int maxRequests = 12;
    const QNetworkRequest first = request;
    const auto originOf = [](const QUrl &url) { return url.resolved(QUrl("/")); };
    for (int count = 1;; ++count) {
        const QUrl url = request.url();
        const bool isForeign = originOf(url) != originOf(first.url());
        if (isForeign)
            request.setRawHeader("Authorization", QByteArray());
        auto reply = co_await http::readReply(
            isHead ? network->head(request) : network->get(request), kMaxConfigFileBytes);
        const QUrl next = url.resolved(QUrl::fromEncoded(reply->headers.value("location")));
        if (reply->status / 100 == 3 && count < maxRequests &&
            (next.scheme() == u"https" || next.scheme() == url.scheme())) {
            request.setUrl(next);
            continue;
        }
        if (isForeign) // it must not choose where the credentials go
            reply->headers.remove("www-authenticate");
        if (count == 1 || reply->status != 200 || reply->headers.contains("docker-content-digest"))
            co_return reply;
        // An object store reports no digest. Its signed URL may be valid for only one method.
        if (std::exchange(isHead, false)) {
            request = first;
            continue;
        }
        if (reply->error == QNetworkReply::NoError && !reply->isTooLarge)
            reply->headers.insert(
                "docker-content-digest", "sha256:" + sha256Hex(reply->body).toLatin1());
        co_return reply;
    }
}

/// The Authorization header that a challenge asks for; empty if there is none to give.
Task<QByteArray> authorize(
    QNetworkAccessManager *network, const PullSource *source, QByteArray header, QByteArray basic)
{
    const QMap<QString, QString> challenge = parseChallenge(std::exchange(header, {}));
    if (challenge.value("") != u"bearer")
        co_return std::move(basic);
    QUrl realm(challenge.value("realm"));
    if (realm.scheme() != u"https" && (realm.scheme() != u"http" || !source->isInsecure))
        co_return QByteArray();
    QUrlQuery query(realm);
    if (challenge.contains("service"))
        query.addQueryItem("service", challenge.value("service"));
    query.addQueryItem("scope", "repository:" + source->reference.repository + ":pull");
    realm.setQuery(query);
    QNetworkRequest request = probeRequest(*source);
    request.setUrl(realm);
    if (!basic.isEmpty())
        request.setRawHeader("Authorization", basic);
    const auto response = co_await sendProbe(network, request, false);
    if (response->error != QNetworkReply::NoError)
        co_return QByteArray();
    const QJsonDocument grant = parseDocument(response->body, {}).value_or(QJsonDocument());
    const QString token = grant[u"token"].toString(grant[u"access_token"].toString());
    co_return token.isEmpty() ? QByteArray() : "Bearer " + token.toLatin1().simplified();
}

Task<http::FinishedReply> probeSource(
    QNetworkAccessManager *network, const PullSource *source, const QJsonObject *authFile,
    bool isHead)
{
    QNetworkRequest request = probeRequest(*source);
    auto response = co_await sendProbe(network, request, isHead);
    if (response->status == 0 && source->isInsecure) {
        QUrl plain = request.url();
        plain.setScheme("http");
        request.setUrl(plain);
        response = co_await sendProbe(network, request, isHead);
    }
    if (response->status != 401)
        co_return response;
    const QByteArray challenge = response->headers.value("www-authenticate");
    const QByteArray basic = basicAuthorization(*authFile, source->reference);
    const auto authorization = co_await authorize(network, source, challenge, basic);
    if (authorization->isEmpty())
        co_return response;
    request.setRawHeader("Authorization", *authorization);
    co_return co_await sendProbe(network, request, isHead);
}

struct SourceReply {
    QString registry;
    http::FinishedReply reply;
};

/// The first response other than 404, because skopeo might still use that source.
Task<SourceReply> probeSources(Reference reference, QJsonObject authFile, bool isHead)
{
    const Reference wanted = std::move(reference);
    const QJsonObject credentials = std::move(authFile);
    const auto sources = readRegistrySettings().and_then(
        [&wanted](const QByteArrayList &texts) { return pullSources(texts, wanted); });
    QD_CO_TRY(sources);
    const std::unique_ptr<QNetworkAccessManager, QScopedPointerDeleteLater> network(
        new QNetworkAccessManager);
    if (qEnvironmentVariableIsEmpty("HTTPS_PROXY") && qEnvironmentVariableIsEmpty("https_proxy"))
        network->setProxy(QNetworkProxy::NoProxy);
    for (const PullSource &source : *sources) {
        const auto response = co_await probeSource(network.get(), &source, &credentials, isHead);
        if (response->status != 404)
            co_return SourceReply{source.reference.registry, *response};
    }
    co_return SourceReply();
}

} // namespace

Task<ManifestHead> probeManifest(Reference reference, QJsonObject authFile)
{
    QD_CO_TRY_ASSIGN(found, co_await probeSources(std::move(reference), std::move(authFile), true));
    const QString digest = found->reply.headers.value("docker-content-digest");
    if (const http::FinishedReply &reply = found->reply; reply.status != 200) {
        Error error{
            code::io, found->registry.isEmpty() ? "the registry has no such image"
                      : reply.status == 0       ? "cannot reach " + found->registry
                                                : visible(reply.statusText.left(100))};
        const auto seconds =
            retryAfterSeconds(reply.headers.value("retry-after"), QDateTime::currentDateTimeUtc());
        if (reply.status == 429)
            error.detail["retryAfter"] =
                QString::number(std::clamp<qint64>(seconds.value_or(600), 1, 86'400));
        co_return fail(error);
    }
    if (!isDigest(digest))
        co_return fail(code::io, "the registry did not report the digest of the manifest");
    co_return ManifestHead{
        digest, found->registry == kDockerHub || found->reply.headers.contains("ratelimit-limit")};
}

Task<QString> probeRateLimit(Reference reference, QJsonObject authFile)
{
    constexpr qsizetype maxLength = 400;
    QD_CO_TRY_ASSIGN(
        found, co_await probeSources(std::move(reference), std::move(authFile), false));
    const QByteArray body = found->reply.status == 429 ? found->reply.body : QByteArray();
    const QJsonDocument document = parseDocument(body, {}).value_or(QJsonDocument());
    const QString text = document[u"errors"][0][u"message"].toString(QString::fromUtf8(body));
    co_return visible(text.simplified().left(maxLength));
}

} // namespace qd::images
