// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/docker_mirror.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "shared/base/json_text.h"
#include "shared/net/http/client.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QJsonArray>
#include <QRegularExpression>

namespace qd::images {
namespace {

// Privileged ports: while the agent is down, no other user can take its place and feed Docker.
constexpr quint16 kFirstMirrorPort = 880;
constexpr quint16 kLastMirrorPort = 899;
constexpr const char *kRegistryHeader = "Docker-Distribution-API-Version: registry/2.0\r\n";

http::Response registryError(int status, const char *errorCode, const QString &message)
{
    const QJsonObject error{{"code", errorCode}, {"message", message}};
    return {
        status, QByteArray(kRegistryHeader) + "Content-Type: application/json\r\n",
        compactJson(QJsonObject{{"errors", QJsonArray{error}}})};
}

QByteArray contentHeaders(const char *type, const QString &digest)
{
    return QByteArray(kRegistryHeader) + "Content-Type: " + type +
           "\r\nDocker-Content-Digest: " + digest.toLatin1() + "\r\n";
}

Task<QByteArray> readOnWorker(const QString &path, qint64 offset, qint64 size)
{
    return onWorker<QByteArray>([=](const CancelFlag &) { return readRange(path, offset, size); });
}

} // namespace

DockerMirror::DockerMirror(ImageStore &store, Catalog &catalog, Replicator &replicator)
    : m_store(store)
    , m_catalog(catalog)
    , m_replicator(replicator)
    , m_server([this](const auto &request, const auto &answer) { handle(request, answer); })
{
}

Result<void> DockerMirror::start(const QString &directory)
{
    const QString path = directory + "/docker.env";
    const QByteArray previous = readRange(path, 0, 1'024).value_or(QByteArray());
    const quint16 previousPort = previous.trimmed().split(':').constLast().toUShort();
    Result<void> listening = fail(code::io, "no port");
    if (previousPort >= kFirstMirrorPort && previousPort <= kLastMirrorPort)
        listening = m_server.listen(QHostAddress::LocalHost, previousPort);
    for (quint16 port = kFirstMirrorPort; !listening && port <= kLastMirrorPort; ++port)
        listening = m_server.listen(QHostAddress::LocalHost, port);
    if (!listening) {
        QFile::remove(path);
        return listening;
    }
    const QByteArray line = "DOCKER_OPT_MIRROR=--registry-mirror=http://127.0.0.1:" +
                            QByteArray::number(m_server.port()) + '\n';
    if (line == previous)
        return {};
    QDir().mkpath(directory);
    return replaceFile(path, line, 0600);
}

void DockerMirror::handle(const http::Request &request, const http::Answer &answer)
{
    static const QRegularExpression route(R"(\A/v2/(.+)/(manifests|blobs)/([^/]+)\z)");
    const http::Peer peer = request.client->peer();
    if (peer.kind != http::Peer::Kind::Local || peer.uid != 0)
        return answer.send(registryError(403, "DENIED", "Only root may read imported images"));
    if (request.method != http::Method::Get && request.method != http::Method::Head)
        return answer.send(registryError(405, "UNSUPPORTED", "This registry is read-only"));
    const QString path = QString::fromUtf8(request.path);
    if (path == u"/v2/")
        return answer.send({200, kRegistryHeader, "{}"});
    const auto match = route.match(path);
    if (!match.hasMatch())
        return answer.send(registryError(404, "NAME_UNKNOWN", "No such path"));
    auto task = match.captured(2) == u"blobs"
                    ? sendBlob(answer, match.captured(1), match.captured(3))
                    : sendManifest(answer, match.captured(1), match.captured(3));
    const auto owner = std::make_shared<QObject>(); // ends the task when Docker disconnects
    answer.hold(owner);
    std::move(task).spawn(owner.get(), [answer](const Result<void> &sent) {
        if (!sent)
            answer.send(registryError(404, "MANIFEST_UNKNOWN", sent.error().text()));
    });
}

QList<ImportedImage> DockerMirror::imagesOf(const QString &repository) const
{
    QList<ImportedImage> images = m_catalog.images();
    images.removeIf([&repository](const ImportedImage &image) {
        const auto reference = parseReference(image.name);
        return !reference || reference->registry != kDockerHub ||
               reference->repository != repository;
    });
    return images;
}

Task<> DockerMirror::sendManifest(http::Answer answer, QString repository, QString version)
{
    const auto find = [&]() -> std::optional<ImportedImage> {
        for (const ImportedImage &image : imagesOf(repository)) {
            if (image.manifest == version || image.name.section(u':', -1) == version)
                return image;
        }
        return std::nullopt;
    };
    if (!find())
        ignore(co_await m_catalog.refresh());
    const auto image = find();
    if (!image)
        co_return fail(code::notFound, "The image has not been imported");
    QD_CO_TRY(co_await m_replicator.ensure(*image));
    const QString path = blobPath(m_store.contentDirectory(image->manifest), image->manifest);
    QD_CO_TRY_ASSIGN(bytes, co_await readOnWorker(path, 0, kMaxDocumentBytes));
    answer.send({200, contentHeaders(kOciManifestType, image->manifest), *bytes});
    co_return {};
}

Task<> DockerMirror::sendBlob(http::Answer answer, QString repository, QString digest)
{
    QString path;
    ImageStore::Pin pin;
    for (const ImportedImage &image : imagesOf(repository)) {
        const QString candidate = blobPath(m_store.contentDirectory(image.manifest), digest);
        if (isDigest(digest) && QFile::exists(candidate)) {
            path = candidate;
            pin = m_store.pin(image.manifest);
        }
    }
    if (path.isEmpty())
        co_return fail(code::notFound, "No imported image has this blob");
    answer.begin(200, contentHeaders("application/octet-stream", digest));
    for (qint64 offset = 0;; offset += kMebibyte) {
        const auto bytes = co_await readOnWorker(path, offset, kMebibyte);
        if (!bytes || bytes->isEmpty()) {
            bytes ? answer.end() : answer.abort();
            co_return {};
        }
        auto writable = fromCallback<void>(
            [&answer](const auto &done) { answer.whenRoom([done] { done(Result<void>()); }); });
        if (!answer.part(*bytes))
            ignore(co_await writable);
    }
}

} // namespace qd::images
