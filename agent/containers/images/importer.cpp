// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/importer.h"

#include "agent/cluster/control/peers.h"
#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/skopeo.h"
#include "shared/base/string_utils.h"

#include <QFileInfo>

namespace qd::images {

struct Importer::Job {
    api::ImageImport request;
    control::ProgressStream *stream;
    Transfer *transfer;
    QList<ImportedImage> images = {};
    api::ImageNames names = {};
    QList<ImageStore::Pin> pins = {};
    QStringList unsynced = {}; ///< the nodes that may hold copies only for this import
    QStringList copied = {};   ///< the nodes that have a complete copy
    QStringList warnings = {};
};

Importer::Importer(
    ImageStore &store, Catalog &catalog, Transfers &transfers, control::NodeLookup nodes,
    SyncHere syncHere)
    : m_store(store)
    , m_catalog(catalog)
    , m_transfers(transfers)
    , m_nodes(std::move(nodes))
    , m_syncHere(std::move(syncHere))
{
}

Result<api::ImageImport> Importer::check(api::ImageImport request) const
{
    if (!request.name.isEmpty()) {
        QD_TRY_ASSIGN(name, importName(request.name));
        request.name = *name;
    }
    if (request.sizeBytes <= 0)
        return fail(code::badInput, "Cannot import the archive: it is empty");
    if (request.sizeBytes > kMaxArchiveBytes)
        return fail(
            code::limit,
            "Cannot import the archive: it is larger than " + formatSize(kMaxArchiveBytes));
    // The archive and the layers that are copied out of it exist at the same time.
    const auto space = checkFreeSpace(QFileInfo(m_store.directory()).path(), 2 * request.sizeBytes);
    if (!space)
        return fail(space.error().during("Cannot import the archive"));
    return request;
}

Task<api::ImageProgress> Importer::run(api::ImageImport request, control::ProgressStream *stream)
{
    const QString subject = request.name.isEmpty() ? QStringLiteral("the archive") : request.name;
    Transfer transfer(
        m_transfers, kNativeRuntime, request.name.isEmpty() ? "(archive)" : request.name,
        Image::State::Importing, [stream](const auto &progress) { stream->report(progress); });
    Job job{std::move(request), stream, &transfer};
    // After a failure or cancellation, this lets the other nodes drop their copies.
    const auto release = qScopeGuard([this, &job] {
        for (const QString &node : std::as_const(job.unsynced)) {
            m_nodes.links().call(
                node, api::kImageSync.name, api::toMap(job.names), control::kPeerDeadlineMs,
                ignore);
        }
    });
    auto done = co_await store(&job);
    if (done)
        done = co_await replicate(&job);
    if (done)
        done = co_await publish(&job);
    co_return transfer.finish(done, "Cannot import " + subject).map([&job] {
        const qint64 size = job.request.sizeBytes;
        return api::ImageProgress{
            "Imported " + job.names.names.join(", "), size, size, job.names.names, job.warnings};
    });
}

Task<> Importer::store(Job *job)
{
    QD_CO_TRY_ASSIGN(staging, m_store.stage());
    const QString path = **staging + "/archive";
    const auto progress = [job](qint64 bytes) {
        job->transfer->report("Receiving", bytes, job->request.sizeBytes);
    };
    auto room = co_await reserveForImage(path, job->request.sizeBytes);
    QD_CO_TRY(room);
    auto upload =
        job->stream->receive(std::make_shared<QString>(path), job->request.sizeBytes, progress);
    const auto received = co_await upload;
    QD_CO_TRY(received);
    room->reset();
    job->transfer->report("Checking the archive");
    auto inspect = onWorker<ArchiveContents>(
        [path](const CancelFlag &cancelled) { return inspectArchive(path, cancelled); });
    QD_CO_TRY_ASSIGN(contents, co_await inspect);
    QD_CO_TRY_ASSIGN(archived, assignNames(contents->images, job->request.name));
    QD_CO_TRY(checkFreeSpace(path, contents->sizeBytes));
    Skopeo skopeo(*staging);
    for (const ArchivedImage &each : *archived) {
        job->transfer->rename(each.names.first());
        const QString source = contents->transport + ":archive" + each.selector;
        const auto image = co_await skopeo.extract(source, job->request.sizeBytes, job->transfer);
        QD_CO_TRY(image);
        job->pins << m_store.pin(image->digest) << m_store.pin(image->manifest);
        job->transfer->report("Unpacking " + each.names.first());
        // Docker can use the image even where the native runtime cannot mount it.
        const auto unpacked = co_await m_store.unpack(*image, *staging);
        if (!unpacked && unpacked.error().code != code::unsupported)
            co_return unpacked;
        if (!unpacked)
            job->warnings.append(
                "The native runtime cannot use " + each.names.first() + ": " +
                unpacked.error().text());
        QD_CO_TRY(co_await m_store.addContent(image->layout, image->manifest));
        for (const QString &name : each.names) {
            job->images.append(
                {name, image->digest, image->manifest, image->sizeBytes, image->createdSeconds});
            job->names.names.append(name);
        }
    }
    co_return {};
}

Task<> Importer::replicate(Job *job)
{
    const QStringList peers = control::peersOf(m_nodes);
    if (peers.isEmpty())
        co_return {};
    job->transfer->report("Copying to the other nodes");
    job->unsynced = peers;
    const api::ImageFetch request{job->images, m_nodes.self()};
    auto all = control::callEach(m_nodes, peers, api::kImageFetch, request, control::kNoDeadline);
    QD_CO_TRY_ASSIGN(results, co_await all);
    QStringList causes;
    for (const auto &[node, copied] : *results) {
        if (copied) {
            job->copied.append(node);
            continue;
        }
        const QString name = m_nodes.nameOf(node);
        const bool canRetry = copied.error().code != code::unsupported;
        if (canRetry)
            causes.append(name + ": " + copied.error().text());
        job->warnings.append(
            name + (canRetry ? " has no copy yet and will keep trying: " : " gets no copy: ") +
            copied.error().text());
    }
    if (job->copied.isEmpty() && !causes.isEmpty())
        co_return fail(
            code::nodeUnreachable, "no other node could store a copy: " + causes.join("; "));
    co_return {};
}

Task<> Importer::publish(Job *job)
{
    job->transfer->report("Publishing");
    QD_CO_TRY_ASSIGN(deployed, co_await m_catalog.deployedDigests());
    auto edit = m_catalog.edit([job, &deployed](CatalogRecord &catalog) -> Result<void> {
        for (const ImportedImage &image : std::as_const(job->images))
            catalog.put(image);
        catalog.keepReplaced(*deployed);
        if (catalog.images.size() > kMaxImportedNames)
            return fail(code::limit, "a cluster holds at most 500 imported names; remove some");
        return {};
    });
    QD_CO_TRY(co_await edit);
    for (const QString &node : std::as_const(job->copied))
        job->unsynced.removeOne(node);
    auto all = control::callEach(
        m_nodes, job->copied + QStringList{m_nodes.self()}, api::kImageSync, job->names,
        control::kNoDeadline, [&] { return m_syncHere(job->names); });
    QD_CO_TRY_ASSIGN(results, co_await all);
    for (const auto &[node, synced] : *results) {
        if (!synced)
            job->warnings.append(m_nodes.nameOf(node) + ": " + synced.error().text());
    }
    co_return {};
}

} // namespace qd::images
