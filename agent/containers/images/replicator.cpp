// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/replicator.h"

#include "agent/cluster/control/peers.h"
#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "shared/async/backoff.h"

#include <QRandomGenerator>

namespace qd::images {
namespace {

constexpr qint64 kBlobChunkBytes = 256 * 1024;

Result<Manifest> readVerifiedManifest(const QString &layout, const ImportedImage &image)
{
    QD_TRY_ASSIGN(bytes, readRange(blobPath(layout, image.manifest), 0, kMaxDocumentBytes));
    auto manifest = parseManifest(*bytes);
    if (digestOf(*bytes) != image.manifest || !manifest || manifest->config.digest != image.digest)
        return fail(code::corrupt, "the manifest does not match its digest");
    return writeLayoutIndex(layout, {image.manifest, bytes->size()}).map([&] { return *manifest; });
}

} // namespace

Replicator::Replicator(
    ImageStore &store, Catalog &catalog, Transfers &transfers, control::NodeLookup nodes)
    : m_store(store)
    , m_catalog(catalog)
    , m_transfers(transfers)
    , m_nodes(std::move(nodes))
{
    QObject::connect(&m_catalog, &Catalog::changed, &m_tasks, [this] {
        // Starts the new run first, so that a transfer that both need continues.
        const TaskHandle previous = m_background;
        m_background = fetchMissing().spawn(&m_tasks, ignore);
        previous.cancel();
    });
}

Task<> Replicator::fetchMissing()
{
    using namespace std::chrono_literals;
    for (Backoff backoff(1s, 30s);;) {
        bool isComplete = true;
        const QList<ImportedImage> images = m_catalog.keptImages();
        for (const ImportedImage &image : images) {
            const auto fetched = co_await ensure(image);
            isComplete = isComplete && fetched;
        }
        if (isComplete)
            co_return {};
        co_await sleepFor(backoff.next());
    }
}

Task<> Replicator::ensure(ImportedImage image, QString source)
{
    const QString manifest = image.manifest;
    if (m_store.contents().contains(manifest))
        co_return {};
    auto shared = m_fetches.run(manifest, fetch(std::move(image), std::move(source)));
    co_return co_await shared;
}

Task<> Replicator::prefetch(api::ImageFetch request)
{
    const api::ImageFetch wanted = std::move(request);
    for (const ImportedImage &image : wanted.images) {
        QD_CO_TRY(checkImportedImage(image));
        const ImageStore::Pin pin = m_store.pin(image.manifest);
        m_prefetched.insert(image.name, pin);
        // In case the importing node is lost.
        QTimer::singleShot(
            std::chrono::hours(1), &m_tasks, [this, name = image.name, weak = std::weak_ptr(pin)] {
                if (!weak.expired())
                    m_prefetched.remove(name);
            });
    }
    for (const ImportedImage &image : wanted.images) {
        QD_CO_TRY(co_await ensure(image, wanted.source));
    }
    co_return {};
}

void Replicator::release(const QStringList &names)
{
    for (const QString &name : names)
        m_prefetched.remove(name);
}

Task<api::ImageBlobChunk> Replicator::read(api::ImageBlobRange range)
{
    const api::ImageBlobRange wanted = std::move(range);
    if (!isDigest(wanted.blob) || wanted.offset < 0)
        co_return fail(code::badInput, "Invalid blob digest or offset");
    if (!m_store.contents().contains(wanted.manifest))
        co_return fail(code::notFound, "it has no copy");
    auto chunk = onWorker<QByteArray>(
        [path = blobPath(m_store.contentDirectory(wanted.manifest), wanted.blob),
         offset = wanted.offset](const CancelFlag &) {
            return readRange(path, offset, kBlobChunkBytes);
        });
    QD_CO_TRY_ASSIGN(bytes, co_await chunk);
    co_return api::ImageBlobChunk{*bytes};
}

Task<> Replicator::fetch(ImportedImage image, QString source)
{
    const ImportedImage wanted = std::move(image);
    const ImageStore::Pin pin = m_store.pin(wanted.manifest);
    Transfer transfer(m_transfers, kNativeRuntime, wanted.name, Image::State::Importing);
    QStringList nodes = control::peersOf(m_nodes);
    std::shuffle(nodes.begin(), nodes.end(), *QRandomGenerator::global());
    if (nodes.removeOne(source))
        nodes.prepend(std::move(source));
    Result<void> result = fail(code::notFound, "no node has a copy; import it again");
    QStringList causes;
    for (const QString &node : std::as_const(nodes)) {
        result = co_await fetchFrom(node, &wanted, &transfer);
        if (result || result.error().code == code::noSpace)
            break;
        causes.append(m_nodes.nameOf(node) + ": " + result.error().text());
        causes.sort();
        result = fail(code::nodeUnreachable, causes.join("; "));
    }
    co_return transfer.finish(result, "Cannot copy " + wanted.name + " from another node");
}

Task<> Replicator::fetchFrom(QString node, const ImportedImage *image, Transfer *transfer)
{
    const QString peer = std::move(node);
    const QString step = "Copying from " + m_nodes.nameOf(peer);
    transfer->report(step);
    QD_CO_TRY_ASSIGN(staging, m_store.stage());
    const QString layout = **staging + "/layout";
    for (const char *each : {"", "/blobs", "/blobs/sha256"}) {
        QD_CO_TRY(makeSubdirectory(layout + each));
    }
    api::ImageBlobRange range{image->manifest, image->manifest, 0};
    const std::function<void(qint64)> unreported = [](qint64) {};
    QD_CO_TRY(co_await fetchBlob(
        peer, range, blobPath(layout, range.blob), kMaxDocumentBytes, unreported));
    auto readIt = onWorker<Manifest>([layout, wanted = *image](const CancelFlag &) {
        return readVerifiedManifest(layout, wanted);
    });
    QD_CO_TRY_ASSIGN(manifest, co_await readIt);
    const qint64 total = manifest->totalBytes();
    QD_CO_TRY_ASSIGN(room, co_await reserveForImage(layout, total));
    qint64 done = 0;
    const std::function<void(qint64)> progress = [&](qint64 bytes) {
        transfer->report(step, done += bytes, total);
    };
    const QList<Blob> blobs = manifest->blobs();
    for (const Blob &blob : blobs) {
        range.blob = blob.digest;
        const QString path = blobPath(layout, blob.digest);
        auto link = onWorker<bool>(
            [known = m_store.contentDirectories(), path, blob](const CancelFlag &cancelled) {
                return linkKnownBlob(known, blob, path, cancelled);
            });
        if (const auto isLinked = co_await link; isLinked.value_or(false)) {
            progress(blob.size);
            continue;
        }
        QD_CO_TRY(co_await fetchBlob(peer, range, path, blob.size, progress));
        auto verify = onWorker<void>([path, blob](const CancelFlag &cancelled) {
            return verifyBlob(path, blob, cancelled);
        });
        QD_CO_TRY(co_await verify);
    }
    co_return co_await m_store.addContent(layout, image->manifest);
}

Task<> Replicator::fetchBlob(
    QString node, api::ImageBlobRange range, QString path, qint64 maxBytes,
    std::function<void(qint64)> progress)
{
    for (;;) {
        const auto chunk = co_await control::callPeer(
            m_nodes, node, api::kImageReadBlob, range, control::kPeerDeadlineMs);
        QD_CO_TRY(chunk);
        range.offset += chunk->bytes.size();
        if (range.offset > maxBytes)
            co_return fail(code::corrupt, "the blob " + range.blob + " is too large");
        auto write = onWorker<void>([path, bytes = chunk->bytes](const CancelFlag &) {
            return appendToFile(path, bytes).and_then([&] { return checkFreeSpace(path, 0); });
        });
        if (const auto written = co_await write; !written || chunk->bytes.isEmpty())
            co_return written;
        progress(chunk->bytes.size());
    }
}

} // namespace qd::images
