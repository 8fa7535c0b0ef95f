// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/publisher.h"

#include "agent/containers/images/files.h"
#include "agent/containers/images/peers.h"
#include "agent/update/disk/release_file.h"
#include "agent/update/disk/version.h"
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/payload.h"
#include "shared/protocol/api/json_lines.h"

#include <QCryptographicHash>

namespace qd::update::server {
namespace {

Result<ReleaseRecord> describePayload(const api::ReleasePublish &request)
{
    if (request.version.isEmpty())
        return fail(code::badInput, "a Flatcar or CoreOS payload needs a version");
    if (request.board.startsWith(kNativeFormat))
        return fail(code::badInput, "a Flatcar or CoreOS payload cannot have a Quarterdeck board");
    if (request.board.contains(kExtraFileSeparator) && extraFileName(request.board).isEmpty())
        return fail(
            code::badInput, "the name of an extra file must end in .gz, as oem-qemu.gz does");
    const bool hasBoard =
        !request.board.isEmpty() && !request.board.startsWith(kExtraFileSeparator);
    return ReleaseRecord{
        request.version, hasBoard ? request.board : kDefaultCrauBoard + request.board, kCrauFormat};
}

/// Blocks.
Result<void>
verifyPayloadBlob(const QString &path, const PayloadBlob &blob, const images::CancelFlag &cancelled)
{
    constexpr qint64 chunkBytes = 1 << 20;
    QCryptographicHash hash(QCryptographicHash::Sha256);
    for (qint64 done = 0; done < blob.sizeBytes; done += chunkBytes) {
        if (cancelled)
            return fail(images::cancelledError());
        const auto bytes = images::readRange(
            path, blob.offset + done, std::min(chunkBytes, blob.sizeBytes - done));
        if (!bytes)
            return fail(bytes.error());
        hash.addData(*bytes);
    }
    if (blob.sha256.isEmpty() || hash.result() == blob.sha256)
        return {};
    return fail(
        code::corrupt,
        QStringLiteral("the data at byte %1 does not match the hash in the payload's manifest")
            .arg(blob.offset));
}

/// Blocks. Only the machines have the key to check the signature.
Result<void> verifyPayload(
    const QString &path, const QByteArray &header, qint64 fileBytes,
    const images::CancelFlag &cancelled)
{
    const auto blobs =
        payloadMetadataBytes(header)
            .and_then([&path](qint64 size) { return images::readRange(path, 0, size); })
            .and_then([=](const QByteArray &bytes) { return parsePayload(bytes, fileBytes); });
    if (!blobs)
        return fail(blobs.error());
    for (const PayloadBlob &blob : *blobs) {
        if (const auto verified = verifyPayloadBlob(path, blob, cancelled); !verified)
            return verified;
    }
    return {};
}

Result<ReleaseRecord> describeRelease(
    const Manifest &manifest, const api::ReleasePublish &request, const FileDigests &digests)
{
    if ((!request.version.isEmpty() && request.version != manifest.version) ||
        (!request.board.isEmpty() && request.board != manifest.board))
        return fail(
            code::badInput, QStringLiteral("the file is version %1 for the board %2")
                                .arg(manifest.version, manifest.board));
    if (request.sizeBytes != kHeaderBytes + manifest.imageBytes)
        return fail(
            code::corrupt, QStringLiteral("the file has %1 bytes, but its manifest declares %2")
                               .arg(request.sizeBytes)
                               .arg(kHeaderBytes + manifest.imageBytes));
    if (digests.imageSha256.toLatin1() != manifest.imageSha256)
        return fail(code::corrupt, "the image does not match the hash in its manifest");
    return ReleaseRecord{
        .version = manifest.version,
        .board = manifest.board,
        .format = kNativeFormat,
        .notes = manifest.notes,
        .components = manifest.components};
}

/// Blocks.
Result<ReleaseRecord> inspectUpload(
    const QString &path, const api::ReleasePublish &request, const QStringList &keyDirectories,
    const images::CancelFlag &cancelled)
{
    const auto header = images::readRange(path, 0, kHeaderBytes);
    const auto digests = digestFile(path, cancelled);
    if (!header || !digests)
        return fail(header ? digests.error() : header.error());
    Result<ReleaseRecord> release =
        fail(code::badInput, "it is neither a Quarterdeck release nor a Flatcar or CoreOS payload");
    if (header->startsWith("CrAU"))
        release = describePayload(request).and_then([&](const ReleaseRecord &record) {
            return verifyPayload(path, *header, request.sizeBytes, cancelled).map([&record] {
                return record;
            });
        });
    else if (isReleaseHeader(*header))
        release = verifyHeader(*header, loadPublicKeys(keyDirectories))
                      .and_then([&](const Manifest &manifest) {
                          return describeRelease(manifest, request, *digests);
                      });
    if (release) {
        release->sizeBytes = request.sizeBytes;
        release->sha256 = digests->sha256;
        release->sha1 = digests->sha1;
    }
    return release;
}

} // namespace

Result<void> Publisher::check(const api::ReleasePublish &request)
{
    if (request.sizeBytes <= 0)
        return fail(code::badInput, "Cannot publish the file: it is empty");
    if (request.sizeBytes > kHeaderBytes + kMaxImageBytes)
        return fail(code::limit, "Cannot publish the file: it is larger than 4 GiB");
    if (request.version.isEmpty())
        return {};
    return parseVersion(request.version).map([](const auto &) {});
}

Publisher::Publisher(
    Services services, api::ReleasePublish request, std::shared_ptr<rpc::Stream> stream,
    QObject *parent)
    : QObject(parent)
    , m_services(std::move(services))
    , m_request(std::move(request))
    , m_stream(std::move(stream))
{
    m_stream->setAutoCredit(false);
    connect(m_stream.get(), &rpc::Stream::received, this, [this](const QByteArray &bytes) {
        m_input.append(bytes);
        m_inputArrived.notify();
    });
    connect(m_stream.get(), &rpc::Stream::ended, this, &QObject::deleteLater);
}

Publisher::~Publisher()
{
    m_task.cancel();
}

void Publisher::start(const std::function<Release(const ReleaseRecord &)> &published)
{
    m_task = run().spawn(this, [this, published](const Result<ReleaseRecord> &release) {
        if (!release) {
            m_stream->abort(release.error().during("Cannot publish the file"));
            return deleteLater();
        }
        const api::ReleaseProgress last{
            "Published " + release->version, release->sizeBytes, published(*release)};
        m_stream->write(api::toJsonLine(last));
        m_stream->end();
    });
}

void Publisher::report(const QString &message, qint64 doneBytes)
{
    constexpr qsizetype maxQueuedBytes = 64 * 1024;
    if (m_stream->queued() < maxQueuedBytes)
        m_stream->write(api::toJsonLine(api::ReleaseProgress{message, doneBytes, {}}));
}

Task<ReleaseRecord> Publisher::run()
{
    StoredState &stored = m_services.stored;
    if (const auto fresh = co_await stored.refresh(kCatalogKey); !fresh)
        co_return fail(fresh.error());
    if (const auto channel = channelNamed(stored.catalog(), m_request.channel);
        !channel && !m_request.channel.isEmpty())
        co_return fail(channel.error());
    const auto staged = m_services.files.stage(m_request.sizeBytes);
    if (!staged)
        co_return fail(staged.error());
    if (const auto received = co_await receive(*staged); !received)
        co_return fail(received.error());
    report("Verifying", m_request.sizeBytes);
    auto inspect = images::onWorker<ReleaseRecord>(
        [path = *staged, request = m_request, keys = m_services.keyDirectories](
            const auto &cancelled) { return inspectUpload(*path, request, keys, cancelled); });
    auto release = co_await inspect;
    if (!release)
        co_return release;
    Catalog trial = stored.catalog();
    if (const auto accepted = addRelease(trial, *release, m_request.channel); !accepted)
        co_return fail(accepted.error());
    if (const auto adopted = co_await m_services.files.adopt(**staged, release->sha256); !adopted)
        co_return fail(adopted.error());
    const auto copies = co_await replicate(&*release);
    if (!copies)
        co_return fail(copies.error());
    release->copies = *copies;
    release->publishedMs = m_services.clock.wallUs() / 1000;
    auto edit = stored.editCatalog(
        [&](Catalog &catalog) { return addRelease(catalog, *release, m_request.channel); });
    const auto added = co_await edit;
    co_return added.map([&release] { return *release; });
}

Task<> Publisher::receive(std::shared_ptr<const QString> path)
{
    const auto file = std::move(path);
    QTimer stalled;
    stalled.setSingleShot(true);
    stalled.setInterval(std::chrono::minutes(2));
    const auto wake = [this] { m_inputArrived.notify(); };
    connect(&stalled, &QTimer::timeout, this, wake, Qt::QueuedConnection);
    for (qint64 received = 0; received < m_request.sizeBytes || !m_input.isEmpty();) {
        report("Receiving", received);
        stalled.start();
        while (m_input.isEmpty() && stalled.isActive())
            co_await m_inputArrived.wait();
        if (m_input.isEmpty())
            co_return fail(code::deadline, "the client has sent no data for 2 minutes");
        const QByteArray bytes = std::exchange(m_input, {});
        received += bytes.size();
        if (received > m_request.sizeBytes)
            co_return fail(code::badInput, "the client sent more data than it announced");
        auto write = images::onWorker<void>([file, bytes](const images::CancelFlag &) {
            return images::appendToFile(*file, bytes).and_then([&file] {
                return images::checkFreeSpace(*file, 0);
            });
        });
        if (const auto written = co_await write; !written)
            co_return written;
        m_stream->consumed(bytes.size());
    }
    co_return {};
}

/// Gives the holders. One other node is enough; the third copy is made as a repair.
Task<QStringList> Publisher::replicate(const ReleaseRecord *release)
{
    const control::NodeLookup &nodes = m_services.nodes;
    const api::ReleaseFetch request{release->sha256, release->sizeBytes, nodes.self()};
    QStringList peers = images::votingPeersOf(nodes);
    if (const auto *known =
            findRelease(m_services.stored.catalog(), release->board, release->version))
        std::stable_partition(peers.begin(), peers.end(), [known](const QString &node) {
            return known->copies.contains(node);
        });
    QStringList holders(nodes.self());
    QStringList causes;
    for (const QString &node : std::as_const(peers)) {
        report("Copying to " + nodes.nameOf(node), release->sizeBytes);
        const auto copied = co_await images::callPeer(
            nodes, node, api::kReleaseFetch, request, images::kNoDeadline);
        if (copied) {
            holders.append(node);
            holders.sort();
            co_return holders;
        }
        if (copied.error().code != code::unsupported)
            causes.append(nodes.nameOf(node) + ": " + copied.error().text());
    }
    if (causes.isEmpty())
        co_return holders;
    co_return fail(code::nodeUnreachable, "no other node could store a copy: " + causes.join("; "));
}

} // namespace qd::update::server
