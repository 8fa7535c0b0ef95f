// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/publisher.h"

#include "agent/cluster/control/file_digest.h"
#include "agent/cluster/control/peers.h"
#include "agent/update/delta/delta_file.h"
#include "agent/update/disk/version.h"
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/payload.h"
#include "shared/async/file_worker.h"
#include "shared/base/invalid.h"
#include "shared/os/files.h"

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
        return invalid("the name of an extra file must end in .gz, as oem-qemu.gz does");
    const bool hasBoard =
        !request.board.isEmpty() && !request.board.startsWith(kExtraFileSeparator);
    return ReleaseRecord{
        request.version, hasBoard ? request.board : kDefaultCrauBoard + request.board, kCrauFormat};
}

/// Blocks.
Result<void>
verifyPayloadBlob(const QString &path, const PayloadBlob &blob, const CancelFlag &cancelled)
{
    constexpr qint64 chunkBytes = 1 << 20;
    QCryptographicHash hash(QCryptographicHash::Sha256);
    for (qint64 done = 0; done < blob.sizeBytes; done += chunkBytes) {
        if (cancelled)
            return fail(control::cancelledError());
        const auto bytes =
            readRange(path, blob.offset + done, std::min(chunkBytes, blob.sizeBytes - done));
        QD_TRY(bytes);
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
    const QString &path, const QByteArray &header, qint64 fileBytes, const CancelFlag &cancelled)
{
    const auto blobs =
        payloadMetadataBytes(header)
            .and_then([&path](qint64 size) { return readRange(path, 0, size); })
            .and_then([=](const QByteArray &bytes) { return parsePayload(bytes, fileBytes); });
    QD_TRY(blobs);
    for (const PayloadBlob &blob : *blobs) {
        QD_TRY(verifyPayloadBlob(path, blob, cancelled));
    }
    return {};
}

Result<ReleaseRecord> describeRelease(
    const Manifest &manifest, const api::ReleasePublish &request, const FileDigests &digests)
{
    if ((!request.version.isEmpty() && request.version != manifest.version) ||
        (!request.board.isEmpty() && request.board != manifest.board))
        return invalid(QStringLiteral("the file is version %1 for the board %2")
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

/// The rest of a delta can be checked only by applying it. A node that cannot falls back.
Result<ReleaseRecord>
describeDelta(const Manifest &manifest, const api::ReleasePublish &request, const QByteArray &start)
{
    QD_TRY_ASSIGN(prefix, delta::parsePrefix(start));
    const QString board =
        manifest.board + kExtraFileSeparator + delta::fileName(prefix->baseVersion);
    if ((!request.version.isEmpty() && request.version != manifest.version) ||
        (!request.board.isEmpty() && request.board != board))
        return invalid(QStringLiteral("the file is the delta from %1 to %2 for the board %3")
                           .arg(prefix->baseVersion, manifest.version, manifest.board));
    return ReleaseRecord{manifest.version, board, kDeltaFormat};
}

/// Blocks.
Result<ReleaseRecord> inspectUpload(
    const QString &path, const api::ReleasePublish &request, const QStringList &keyDirectories,
    const CancelFlag &cancelled)
{
    const auto header = readRange(path, 0, delta::kPrefixBytes);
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
    else if (isReleaseHeader(*header) || delta::isDelta(*header))
        release =
            verifyStartOfFile(*header, keyDirectories).and_then([&](const Manifest &manifest) {
                return delta::isDelta(*header) ? describeDelta(manifest, request, *header)
                                               : describeRelease(manifest, request, *digests);
            });
    if (release) {
        release->sizeBytes = request.sizeBytes;
        release->sha256 = digests->sha256;
        release->sha1 = digests->sha1;
    }
    return release;
}

/// The steps of publishRelease().
struct Publisher {
    PublishServices services;
    api::ReleasePublish request;
    control::ProgressStream *stream; ///< null for a package version or a download

    Task<ReleaseRecord> run();
    Task<ReleaseRecord> inspect(std::shared_ptr<const QString> path) const;
    Task<ReleaseRecord> enter(ReleaseRecord release, QString path);
    Task<QStringList> replicate(const ReleaseRecord *release);
    void report(const QString &message, qint64 doneBytes) const
    {
        if (stream)
            stream->report(api::ReleaseProgress{message, doneBytes, {}});
    }
};

Task<ReleaseRecord> Publisher::run()
{
    StoredState &stored = services.stored;
    QD_CO_TRY(co_await stored.refresh(kCatalogKey));
    if (const auto channel = channelNamed(stored.catalog(), request.channel);
        !channel && !request.channel.isEmpty())
        co_return fail(channel.error());
    QD_CO_TRY_ASSIGN(staged, services.files.stage(request.sizeBytes));
    auto upload = stream->receive(*staged, request.sizeBytes, [this](qint64 bytes) {
        if (bytes < request.sizeBytes)
            report("Receiving", bytes);
    });
    QD_CO_TRY(co_await upload);
    report("Verifying", request.sizeBytes);
    QD_CO_TRY_ASSIGN(release, co_await inspect(*staged));
    co_return co_await enter(*release, **staged);
}

Task<ReleaseRecord> Publisher::inspect(std::shared_ptr<const QString> path) const
{
    return onWorker<ReleaseRecord>([path = std::move(path), wanted = request,
                                    keys = services.keyDirectories](const auto &cancelled) {
        return inspectUpload(*path, wanted, keys, cancelled);
    });
}

Task<ReleaseRecord> Publisher::enter(ReleaseRecord release, QString path)
{
    Catalog trial = services.stored.catalog();
    QD_CO_TRY(addRelease(trial, release, request.channel));
    QD_CO_TRY(co_await services.files.adopt(std::move(path), release.sha256));
    QD_CO_TRY_ASSIGN(copies, co_await replicate(&release));
    release.copies = *copies;
    release.publishedMs = services.clock.wallUs() / 1000;
    auto edit = services.stored.editCatalog(
        [&](Catalog &catalog) { return addRelease(catalog, release, request.channel); });
    QD_CO_TRY(co_await edit);
    co_return release;
}

/// Gives the holders. One other node is enough; the third copy is made as a repair.
Task<QStringList> Publisher::replicate(const ReleaseRecord *release)
{
    const control::NodeLookup &nodes = services.nodes;
    const api::ReleaseFetch fetch{release->sha256, release->sizeBytes, nodes.self()};
    QStringList peers = control::votingPeersOf(nodes);
    if (const auto *known =
            findRelease(services.stored.catalog(), release->board, release->version))
        std::stable_partition(peers.begin(), peers.end(), [known](const QString &node) {
            return known->copies.contains(node);
        });
    QStringList holders(nodes.self());
    QStringList causes;
    for (const QString &node : std::as_const(peers)) {
        report("Copying to " + nodes.nameOf(node), release->sizeBytes);
        const auto copied = co_await control::callPeer(
            nodes, node, api::kReleaseFetch, fetch, control::kNoDeadline);
        if (copied) {
            holders.append(node);
            holders.sort();
            co_return holders;
        }
        causes.append(nodes.nameOf(node) + ": " + copied.error().text());
    }
    if (causes.isEmpty())
        co_return holders;
    co_return fail(code::nodeUnreachable, "no other node could store a copy: " + causes.join("; "));
}

} // namespace

Result<void> checkPublish(const api::ReleasePublish &request)
{
    if (request.sizeBytes <= 0)
        return fail(code::badInput, "Cannot publish the file: it is empty");
    if (request.sizeBytes > kHeaderBytes + kMaxImageBytes)
        return fail(code::limit, "Cannot publish the file: it is larger than 4 GiB");
    if (request.version.isEmpty())
        return {};
    return parseVersion(request.version).map([](const auto &) {});
}

Result<Manifest> verifyStartOfFile(const QByteArray &start, const QStringList &keyDirectories)
{
    const QByteArrayList keys = loadPublicKeys(keyDirectories);
    if (!delta::isDelta(start))
        return verifyHeader(start.left(kHeaderBytes), keys);
    QD_TRY_ASSIGN(prefix, delta::parsePrefix(start));
    return verifyHeader(prefix->releaseHeader, keys);
}

Task<> publishDownload(
    PublishServices services, api::ReleasePublish request, std::shared_ptr<const QString> path,
    QString sha256)
{
    Publisher publisher{std::move(services), std::move(request), nullptr};
    QD_CO_TRY_ASSIGN(inspected, co_await publisher.inspect(path));
    if (inspected->sha256 != sha256)
        co_return fail(code::corrupt, "The file's SHA-256 hash does not match");
    QD_CO_TRY_ASSIGN(release, co_await publisher.enter(*inspected, *path));
    publisher.services.published(*release);
    co_return {};
}

Task<api::ReleaseProgress> publishRelease(
    PublishServices services, api::ReleasePublish request, control::ProgressStream *stream)
{
    Publisher publisher{std::move(services), std::move(request), stream};
    const auto release = co_await publisher.run();
    if (!release)
        co_return fail(release.error().during("Cannot publish the file"));
    co_return api::ReleaseProgress{
        "Published " + release->version, release->sizeBytes,
        publisher.services.published(*release)};
}

Task<Release> publishPackage(PublishServices services, api::PackageRelease package)
{
    QD_CO_TRY(checkPackageVersion(package.version));
    QD_CO_TRY(co_await services.stored.refresh(kCatalogKey));
    const QByteArray text = "quarterdeck-agent=" + package.version.toLatin1() + '\n';
    QD_CO_TRY_ASSIGN(staged, services.files.stage(text.size()));
    auto write = onWorker<FileDigests>([path = *staged, text](const CancelFlag &cancelled) {
        return appendToFile(*path, text).and_then([&] { return digestFile(*path, cancelled); });
    });
    QD_CO_TRY_ASSIGN(digests, co_await write);
    const ReleaseRecord record{package.version, kPackageBoard,   "apt",
                               text.size(),     digests->sha256, digests->sha1};
    Publisher publisher{std::move(services), {.channel = std::move(package.channel)}, nullptr};
    QD_CO_TRY_ASSIGN(release, co_await publisher.enter(record, **staged));
    co_return publisher.services.published(*release);
}

} // namespace qd::update::server
