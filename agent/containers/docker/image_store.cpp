// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/image_store.h"

#include "agent/containers/docker/wire.h"
#include "shared/os/files.h"

#include <QFile>

namespace qd::docker {
namespace {

constexpr qint64 kUploadChunkBytes = 256 * 1024;
/// Docker is silent while it unpacks a large layer.
constexpr std::chrono::minutes kTransferTimeout{30};

QJsonObject readRootClientConfig()
{
    return parseJson(readOrEmpty("/root/.docker/config.json", kMaxLineBytes))
        .value_or(QJsonValue())
        .toObject();
}

} // namespace

ImageStore::ImageStore(Daemon &daemon, Inventory &inventory)
    : m_daemon(daemon)
    , m_inventory(inventory)
{
    connect(&inventory, &Inventory::imagesChanged, this, &ImageStore::changed);
}

Task<> ImageStore::pull(QString name, images::ProgressHandler progress)
{
    if (const auto started = co_await m_inventory.startDaemon(); !started)
        co_return started;
    auto connection = co_await m_daemon.open();
    if (!connection)
        co_return fail(connection.error());
    Request request(
        "POST", QStringLiteral("/images/create?fromImage=") + encoded(withDefaultTag(name)));
    if (const QByteArray auth = registryAuth(readRootClientConfig(), name); !auth.isEmpty())
        request.headers = "X-Registry-Auth: " + auth + "\r\n";
    if (const auto sent = co_await connection->send(request); !sent)
        co_return sent;
    auto transfer = finishTransfer(*connection, std::move(progress));
    co_return co_await transfer;
}

Task<> ImageStore::load(QString archivePath)
{
    QFile archive(archivePath);
    const auto readError = [&] {
        return fail(
            code::io, QStringLiteral("Cannot read %1: %2").arg(archivePath, archive.errorString()));
    };
    if (!archive.open(QIODevice::ReadOnly))
        co_return readError();
    auto connection = co_await m_daemon.open();
    if (!connection)
        co_return fail(connection.error());
    Request request("POST", QStringLiteral("/images/load?quiet=1"));
    request.headers = "Content-Type: application/x-tar\r\n";
    request.contentLength = archive.size();
    // If Docker stops reading, its response says why.
    auto sent = co_await connection->send(request);
    while (sent && archive.pos() < request.contentLength) {
        const QByteArray chunk = archive.read(kUploadChunkBytes);
        if (chunk.isEmpty())
            co_return readError();
        sent = co_await connection->write(chunk);
    }
    if (!sent && sent.error().code == code::deadline)
        co_return sent;
    auto transfer = finishTransfer(*connection, {});
    co_return co_await transfer;
}

Task<> ImageStore::finishTransfer(Connection &connection, images::ProgressHandler progress)
{
    connection.setTimeout(kTransferTimeout);
    if (const auto head = co_await connection.receiveHead(); !head)
        co_return head;
    LineDecoder decoder;
    PullProgress total;
    for (;;) {
        const auto bytes = co_await connection.read();
        if (!bytes)
            co_return fail(bytes.error());
        if (bytes->isEmpty())
            co_return co_await m_inventory.reloadImages();
        const auto lines = decoder.feed(*bytes);
        if (!lines)
            co_return fail(lines.error());
        for (const QJsonObject &line : *lines) {
            if (const auto checked = checkProgressLine(line); !checked)
                co_return checked;
            if (progress)
                progress(total.add(line));
        }
    }
}

Task<> ImageStore::remove(QString name)
{
    const Request request("DELETE", QStringLiteral("/images/") + encoded(name));
    if (const auto removed = co_await m_daemon.call(request); !removed)
        co_return fail(removed.error());
    co_return co_await m_inventory.reloadImages();
}

} // namespace qd::docker
