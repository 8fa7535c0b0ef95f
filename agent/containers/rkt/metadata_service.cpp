// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/metadata_service.h"

#include "shared/base/random.h"
#include "shared/net/http/blocking_exchange.h"
#include "shared/net/http/fetch.h"
#include "shared/net/http/server.h"
#include "shared/net/http/url.h"

#include <QMessageAuthenticationCode>
#include <openssl/crypto.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>

namespace qd::appc {
namespace {

constexpr const char *kRegistrationDirectory = "/run/rkt";
constexpr const char *kRegistrationSocket = "/run/rkt/metadata-svc.sock";
constexpr int kMetadataSecretBytes = 32;
constexpr int kRegistrationTimeoutMs = 30'000;

class MetadataService {
public:
    /// The response to a pod's registration is the port of the queries.
    http::Response handleRegistration(const http::Request &request, quint16 port);
    http::Response handleQuery(const http::Request &request) const;

private:
    struct Registration {
        QByteArray token;
        QByteArray text;
        PodManifest manifest;
        QMap<QString, QByteArray> images; ///< the manifest of each app
    };

    static http::Response json(const QByteArray &text)
    {
        return {200, "Content-Type: application/json\r\n", text};
    }
    static http::Response plain(const QByteArray &text)
    {
        return {200, "Content-Type: text/plain\r\n", text};
    }
    static http::Response status(int number) { return http::text(number, http::reason(number)); }
    static http::Response annotation(const NameValues &annotations, const QString &name);
    static http::Response appResource(const Registration &pod, const QString &path);
    http::Response hmac(const QString &uuid, const QString &verb, QByteArrayView body) const;

    QMap<QString, Registration> m_pods;
    QByteArray m_key = SystemRandom::bytes(kMetadataSecretBytes);
};

http::Response MetadataService::handleRegistration(const http::Request &request, quint16 port)
{
    const QStringList path = QString::fromUtf8(request.path).split(u'/', Qt::SkipEmptyParts);
    const QString uuid = path.value(1);
    if (path.value(0) != u"pods" || path.size() > 3 || !matchesWhole(uuid, "[-0-9a-f]{36}"))
        return status(400);
    if (request.method == http::Method::Delete && path.size() == 2)
        return status(m_pods.remove(uuid) > 0 ? 200 : 404);
    if (request.method != http::Method::Put)
        return status(405);
    const QByteArray body = request.body.toByteArray();
    if (path.size() == 3) {
        if (!m_pods.contains(uuid) || !parseImageManifest(body))
            return status(m_pods.contains(uuid) ? 400 : 404);
        m_pods[uuid].images.insert(path[2], body);
        return status(200);
    }
    http::Form query;
    const QByteArray *const token = query.add(request.query) ? query.find("token") : nullptr;
    const auto manifest =
        images::parseDocument(body, "the manifest").and_then([](const QJsonDocument &document) {
            return api::fromCbor<PodManifest>(QCborMap::fromJsonObject(document.object()));
        });
    if (token == nullptr || token->isEmpty() || !manifest)
        return status(400);
    m_pods.insert(uuid, {*token, body, *manifest, {}});
    return plain(QByteArray::number(port));
}

http::Response MetadataService::handleQuery(const http::Request &request) const
{
    const QString path = QString::fromUtf8(request.path);
    if (request.field("Metadata-Flavor").toByteArray() != "AppContainer" ||
        path.section(u'/', 2, 3) != u"acMetadata/v1")
        return status(404);
    const QByteArray token = path.section(u'/', 1, 1).toUtf8();
    const auto pod = std::find_if(m_pods.begin(), m_pods.end(), [&token](const Registration &each) {
        return each.token.size() == token.size() &&
               CRYPTO_memcmp(each.token, token, size_t(token.size())) == 0;
    });
    if (pod == m_pods.end())
        return status(401);
    const QString resource = path.section(u'/', 4);
    const bool isHmac = resource.startsWith(u"pod/hmac/");
    if (request.method != (isHmac ? http::Method::Post : http::Method::Get))
        return status(405);
    if (isHmac)
        return hmac(pod.key(), resource.section(u'/', 2), request.body);
    if (resource == u"pod/uuid")
        return plain(pod.key().toLatin1());
    if (resource == u"pod/manifest")
        return json(pod->text);
    if (resource.section(u'/', 0, 1) == u"pod/annotations")
        return annotation(pod->manifest.annotations, resource.section(u'/', 2));
    return resource.startsWith(u"apps/") ? appResource(*pod, resource.section(u'/', 1))
                                         : status(404);
}

http::Response MetadataService::annotation(const NameValues &annotations, const QString &name)
{
    QByteArray names;
    for (const NameValue &item : annotations) {
        if (item.name == name)
            return plain(item.value.toUtf8());
        names += item.name.toUtf8() + '\n';
    }
    return name.isEmpty() ? plain(names) : status(isIdentifier(name) ? 404 : 400);
}

http::Response MetadataService::appResource(const Registration &pod, const QString &path)
{
    const auto app = std::ranges::find(pod.manifest.apps, path.section(u'/', 0, 0), &PodApp::name);
    const QString resource = path.section(u'/', 1);
    if (app == pod.manifest.apps.end())
        return status(404);
    if (resource == u"image/id")
        return plain(app->image.id.toLatin1());
    if (resource == u"image/manifest")
        return json(pod.images.value(app->name));
    if (resource.section(u'/', 0, 0) != u"annotations")
        return status(404);
    NameValues merged =
        parseImageManifest(pod.images.value(app->name)).value_or(ImageManifest()).annotations;
    for (const NameValue &item : app->annotations)
        setValue(merged, item.name, item.value);
    return annotation(merged, resource.section(u'/', 1));
}

http::Response
MetadataService::hmac(const QString &uuid, const QString &verb, QByteArrayView body) const
{
    http::Form form;
    const QByteArray *const content = form.add(body) ? form.find("content") : nullptr;
    if (content == nullptr)
        return status(400);
    const auto sign = [&](const QByteArray &signer) {
        return QMessageAuthenticationCode::hash(
                   signer + *content, m_key, QCryptographicHash::Sha512)
            .toBase64();
    };
    if (verb != u"verify")
        return verb == u"sign" ? plain(sign(uuid.toLatin1())) : status(404);
    const QByteArray *const signer = form.find("uuid");
    const QByteArray *const signature = form.find("signature");
    if (signer == nullptr || signature == nullptr || signer->size() != uuid.size())
        return status(400);
    const QByteArray expected = sign(*signer);
    const bool isValid = signature->size() == expected.size() &&
                         CRYPTO_memcmp(*signature, expected, size_t(expected.size())) == 0;
    return status(isValid ? 200 : 403);
}

/// Returns the body of the response.
Result<QByteArray>
callRegistration(const char *method, const QString &target, const QByteArray &body)
{
    const QByteArray request =
        http::formatRequest(method, target.toUtf8(), "localhost", "Connection: close\r\n", body);
    auto exchange =
        http::BlockingExchange::start(kRegistrationSocket, request, kRegistrationTimeoutMs);
    if (!exchange)
        return fail(
            code::unreachable,
            "the metadata service is not running (try systemctl start rkt-metadata)");
    auto response = exchange->readAll(kRegistrationTimeoutMs, images::kMaxDocumentBytes);
    const int status = response ? exchange->status() : 0;
    if (status == 200)
        return response;
    const QString line = response ? QStringLiteral("HTTP/1.1 %1 ").arg(status) +
                                        QString::fromLatin1(http::reason(status))
                                  : QString();
    return fail(code::io, "the metadata service responded " + quoted(line));
}

} // namespace

Result<void> runMetadataService(quint16 port)
{
    MetadataService service;
    http::Server queries([&](const http::Request &request, const http::Answer &answer) {
        answer.send(service.handleQuery(request));
    });
    http::Server registrations(
        [&](const http::Request &request, const http::Answer &answer) {
            answer.send(service.handleRegistration(request, queries.port()));
        },
        {.bodyBytes = images::kMaxDocumentBytes});
    QD_TRY(queries.listen(QHostAddress::AnyIPv4, port));
    // The socket itself is open to every user.
    QD_TRY(makeDirectory(kRegistrationDirectory));
    if (chmod(kRegistrationDirectory, 0700) != 0)
        return systemError(u"cannot protect", kRegistrationDirectory);
    QD_TRY(registrations.listenLocal(kRegistrationSocket));
    printNote(QStringLiteral("Metadata service running on port %1").arg(queries.port()));
    sd_notify(0, "READY=1");
    QEventLoop().exec();
    return {};
}

Result<QString> registerPod(const Pod &pod, const QString &nodeAddress)
{
    const auto put = [&pod](const QString &suffix, const QString &file) {
        return readFileBytes(file, images::kMaxDocumentBytes).and_then([&](const QByteArray &body) {
            return callRegistration("PUT", "/pods/" + pod.uuid + suffix, body);
        });
    };
    const QString token = randomHex(kMetadataSecretBytes);
    QD_TRY_ASSIGN(port, put("?token=" + token, pod.path() + "/pod"));
    for (const AppRecord &app : pod.record.apps)
        QD_TRY(put(u'/' + app.name, pod.appPath(app) + "/manifest"));
    return "http://" + nodeAddress + u':' + QString(*port) + u'/' + token;
}

void unregisterPod(const QString &uuid)
{
    ignore(callRegistration("DELETE", "/pods/" + uuid, {}));
}

} // namespace qd::appc
