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
    QD_CO_TRY(co_await m_inventory.startDaemon());
    auto connection = co_await m_daemon.open();
    QD_CO_TRY(connection);
    Request request(
        "POST", QStringLiteral("/images/create?fromImage=") + encoded(withDefaultTag(name)));
    if (const QByteArray auth = registryAuth(readRootClientConfig(), name); !auth.isEmpty())
        request.headers = "X-Registry-Auth: " + auth + "\r\n";
    QD_CO_TRY(co_await connection->send(request));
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
    QD_CO_TRY(connection);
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

// NOLINTNEXTLINE(*-reference-coroutine-parameters): a local of the awaiting task
Task<> ImageStore::finishTransfer(Connection &connection, images::ProgressHandler progress)
{
    connection.setTimeout(kTransferTimeout);
    QD_CO_TRY(co_await connection.receiveHead());
    LineDecoder decoder;
    PullProgress total;
    for (;;) {
        QD_CO_TRY_ASSIGN(bytes, co_await connection.read());
        if (bytes->isEmpty())
            co_return co_await m_inventory.reloadImages();
        QD_CO_TRY_ASSIGN(lines, decoder.feed(*bytes));
        for (const QJsonObject &line : *lines) {
            QD_CO_TRY(checkProgressLine(line));
            if (progress)
                progress(total.add(line));
        }
    }
}

Task<> ImageStore::remove(QString name)
{
    const Request request("DELETE", QStringLiteral("/images/") + encoded(name));
    QD_CO_TRY(co_await m_daemon.call(request));
    co_return co_await m_inventory.reloadImages();
}

} // namespace qd::docker
