// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/download.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/containers/images/engine/reference.h"
#include "shared/base/string_utils.h"
#include "shared/base/terminal_filter.h"

#include <QBuffer>
#include <QDir>
#include <QJsonArray>
#include <QNetworkAccessManager>
#include <QNetworkReply>
#include <QSslConfiguration>

namespace qd::appc {
namespace {

constexpr int kMaxDownloadRedirects = 10;
constexpr int kDownloadStallMs = 30'000;

Result<QByteArray> authorizationIn(const QJsonObject &file)
{
    const QJsonValue credentials = file[u"credentials"];
    const QString type = file[u"rktKind"] == u"auth"_qs ? file[u"type"].toString() : "basic";
    const QString user = credentials[u"user"].toString();
    const QString token = credentials[u"token"].toString();
    if (type == u"basic" && !user.isEmpty())
        return "Basic " + (user + u':' + credentials[u"password"].toString()).toUtf8().toBase64();
    if (type == u"oauth" && matchesWhole(token, "[!-~]+"))
        return "Bearer " + token.toLatin1();
    return invalid("expected the type basic with a user and a password, or oauth with a token");
}

Result<QByteArray>
authorizationInDirectory(const QString &directory, const QString &kind, const QString &host)
{
    QByteArray found;
    for (const QFileInfo &entry : QDir(directory).entryInfoList({"*.json"}, QDir::Files)) {
        const QString path = entry.filePath();
        const auto document =
            readTextFile(path, kMaxConfigFileBytes).and_then([&](const auto &text) {
                return images::parseDocument(text, path);
            });
        QD_TRY(document);
        const QJsonObject file = document->object();
        if (!matchesWhole(file[u"rktKind"].toString(), "auth|dockerAuth") ||
            file[u"rktVersion"] != u"v1"_qs)
            return invalid(path + ": expected rktKind auth or dockerAuth, and rktVersion v1");
        const bool isDocker = kind != u"auth";
        for (const auto &item : file[isDocker ? u"registries" : u"domains"].toArray()) {
            const QString name = item.toString();
            if (file[u"rktKind"] != kind ||
                (isDocker ? images::parseRegistry(name).value_or(name) : name) != host)
                continue;
            const auto authorization = authorizationIn(file);
            if (!authorization)
                return fail(authorization.error().during(path));
            QD_TRY(require(found.isEmpty(), directory + " has credentials for " + host + " twice"));
            found = *authorization;
        }
    }
    return found;
}

Result<QNetworkRequest> makeRequest(const Settings &settings, const QUrl &url, bool needsTls)
{
    QNetworkRequest request(url);
    request.setAttribute(
        QNetworkRequest::RedirectPolicyAttribute, QNetworkRequest::ManualRedirectPolicy);
    request.setTransferTimeout(kDownloadStallMs);
    request.setRawHeader("User-Agent", "rkt/" + kRktVersion.toLatin1());
    request.setRawHeader("Accept-Encoding", "identity"); // the signature covers the exact bytes
    if (url.scheme() == u"http" && (!needsTls || settings.allowsHttp))
        return request;
    if (url.scheme() != u"https")
        return fail(
            code::denied,
            needsTls ? "discovery and keys need https" : "expected an http or https URL");
    const auto authorization =
        findAuthorization(settings, "auth", url.adjusted(QUrl::RemoveUserInfo).authority());
    QD_TRY(authorization);
    if (!authorization->isEmpty())
        request.setRawHeader("Authorization", *authorization);
    QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
    if (const QString file = qEnvironmentVariable("SSL_CERT_FILE"); !file.isEmpty())
        tls.setCaCertificates(
            QSslCertificate::fromData(readFileBytes(file, kMaxPemFileBytes).value_or("")));
    if (settings.skipsTls)
        tls.setPeerVerifyMode(QSslSocket::VerifyNone);
    request.setSslConfiguration(tls);
    return request;
}

/// Returns the target of a redirect, or an empty URL after writing the body to `sink`.
Result<QUrl>
requestOnce(const QNetworkRequest &request, QIODevice &sink, qint64 maxBytes, bool acceptsHtml)
{
    QNetworkAccessManager network;
    const std::unique_ptr<QNetworkReply> reply(network.get(request));
    reply->setReadBufferSize(images::kMebibyte);
    QEventLoop loop;
    QObject::connect(reply.get(), &QNetworkReply::readyRead, &loop, &QEventLoop::quit);
    QObject::connect(reply.get(), &QNetworkReply::finished, &loop, &QEventLoop::quit);
    const bool showsProgress = !acceptsHtml && isatty(STDERR_FILENO) != 0;
    const auto clearLine = qScopeGuard([showsProgress] {
        if (showsProgress)
            fputs("\r\33[K", unfiltered(stderr));
    });
    do {
        loop.exec();
        const int status = reply->attribute(QNetworkRequest::HttpStatusCodeAttribute).toInt();
        if (status / 100 == 3 && reply->hasRawHeader("Location"))
            return request.url().resolved(QUrl::fromEncoded(reply->rawHeader("Location")));
        if (status != 0 && status != 200)
            return fail(code::notFound, QStringLiteral("bad HTTP status code: %1").arg(status));
        if (reply->error() != QNetworkReply::NoError)
            return fail(code::unreachable, reply->errorString());
        const QByteArray bytes = reply->readAll();
        if (!acceptsHtml && sink.pos() == 0 && matchesWhole(bytes.left(64), R"((?s)\s*<.*)"))
            return fail(code::notFound, "the response is an HTML page");
        if (sink.pos() + bytes.size() > maxBytes)
            return fail(sizeLimitError(maxBytes));
        if (const auto *const file = qobject_cast<QFile *>(&sink))
            QD_TRY(control::checkFreeSpace(file->fileName(), bytes.size()));
        if (sink.write(bytes) != bytes.size())
            return fail(code::io, sink.errorString());
        if (showsProgress)
            fprintf(
                unfiltered(stderr), "\rDownloading: %s\33[K", qPrintable(formatSize(sink.pos())));
    } while (!reply->isFinished());
    return QUrl();
}

Result<void>
download(const Settings &settings, QUrl url, QIODevice &sink, qint64 maxBytes, bool needsTls)
{
    if (!sink.open(QIODevice::WriteOnly | QIODevice::Unbuffered))
        return fail(code::io, sink.errorString());
    for (int redirects = 0; redirects <= kMaxDownloadRedirects; ++redirects) {
        const auto next = makeRequest(settings, url, needsTls).and_then([&](const auto &request) {
            return requestOnce(request, sink, maxBytes, needsTls);
        });
        if (!next)
            return fail(next.error().during("Get " + url.toDisplayString()));
        if (next->isEmpty())
            return {};
        url = *next;
    }
    return fail(code::limit, "Get " + url.toDisplayString() + ": too many redirects");
}

} // namespace

Result<QByteArray>
findAuthorization(const Settings &settings, const QString &kind, const QString &host)
{
    auto local = authorizationInDirectory(settings.localConfig + "/auth.d", kind, host);
    if (!local || !local->isEmpty())
        return local;
    return authorizationInDirectory(settings.systemConfig + "/auth.d", kind, host);
}

Result<void>
downloadFile(const Settings &settings, const QString &url, const QString &path, qint64 maxBytes)
{
    QFile file(path);
    return download(settings, QUrl(url), file, maxBytes, false);
}

Result<QByteArray> downloadSecurely(const Settings &settings, const QString &url, qint64 maxBytes)
{
    QBuffer buffer;
    return download(settings, QUrl(url), buffer, maxBytes, true).map([&] { return buffer.data(); });
}

Result<Discovered> discover(const Settings &settings, const Dependency &wanted, bool needsKeys)
{
    QString reason;
    for (QString path = wanted.imageName; !path.isEmpty(); path.truncate(path.lastIndexOf(u'/'))) {
        const QString query = "://" + path + "?ac-discovery=1";
        auto page = downloadSecurely(settings, "https" + query, kMaxDiscoveryPageBytes);
        if (!page && settings.allowsHttp && page.error().code == code::unreachable)
            page = downloadSecurely(settings, "http" + query, kMaxDiscoveryPageBytes);
        const Discovered found = parseDiscoveryPage(page.value_or(QByteArray()), wanted);
        if (needsKeys ? !found.keys.isEmpty() : !found.images.isEmpty())
            return found;
        if (reason.isEmpty())
            reason = page ? "no matching meta tag at " + path : page.error().text();
        if (!page && page.error().code == code::unreachable)
            break;
    }
    return fail(code::notFound, reason);
}

} // namespace qd::appc
