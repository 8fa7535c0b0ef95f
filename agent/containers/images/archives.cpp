// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/archives.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/tar_walk.h"
#include "shared/base/invalid.h"

#include <QDir>
#include <QFileInfo>
#include <QJsonArray>

namespace qd::images {
namespace {

/// What the entries of an uploaded archive have shown.
struct UploadedEntries {
    QMap<QByteArray, QByteArray> indexes; ///< manifest.json and index.json
    QMap<QString, qint64> blobSizes;      ///< by digest
    bool hasLinks = false;

    Result<void> add(TarWalk &walk, archive_entry *entry, const QByteArray &rawPath)
    {
        const QString path = QDir::cleanPath(u'/' + QString::fromUtf8(rawPath)).mid(1);
        const auto type = archive_entry_filetype(entry);
        if (type == AE_IFLNK || archive_entry_hardlink(entry)) {
            hasLinks = true;
            return {};
        }
        if (type != AE_IFREG && type != AE_IFDIR)
            return fail(code::badInput, QStringLiteral("%1 is a special file").arg(quoted(path)));
        const qint64 size = archive_entry_size(entry);
        if (path == u"manifest.json" || path == u"index.json")
            return addIndex(walk, path, size);
        const QString digest = "sha256:" + path.section(u'/', 2);
        if (!path.startsWith(u"blobs/sha256/") || !isDigest(digest))
            return {};
        control::Hasher hash;
        const auto read = walk.readData([&hash](QByteArrayView bytes) { hash.add(bytes); });
        if (read && "sha256:" + hash.finish() != digest)
            return fail(
                code::corrupt, QStringLiteral("the blob %1 does not match its digest").arg(digest));
        blobSizes.insert(digest, size);
        return read;
    }

    Result<void> addIndex(TarWalk &walk, const QString &path, qint64 size)
    {
        if (size > kMaxDocumentBytes)
            return fail(code::limit, QStringLiteral("%1 is larger than 4 MiB").arg(path));
        if (indexes.contains(path.toUtf8()))
            return fail(code::badInput, QStringLiteral("it contains %1 twice").arg(path));
        QByteArray &text = indexes[path.toUtf8()];
        return walk.readData([&text](QByteArrayView bytes) { text.append(bytes); });
    }

    Result<QList<ArchivedImage>> ociImages() const
    {
        if (!indexes.contains("index.json"))
            return invalid(
                "it has neither manifest.json nor index.json; expected the output of docker save "
                "or an OCI archive");
        if (hasLinks) // skopeo extracts an OCI archive
            return fail(code::badInput, "an OCI archive must not contain links");
        const auto images = parseOciArchiveIndex(indexes["index.json"]);
        for (const ArchivedImage &image : images.value_or(QList<ArchivedImage>())) {
            if (blobSizes.value(image.manifest.digest, -1) != image.manifest.size)
                return fail(
                    code::corrupt,
                    QStringLiteral("the manifest %1 is missing, or its declared size is wrong")
                        .arg(image.manifest.digest));
        }
        return images;
    }
};

/// Gives the blob to unpack. Media types do not report its compression reliably.
Result<Blob> verifyLayer(
    const QString &layout, const Blob &layer, const QString &diffId, UnpackBudget &budget,
    const CancelFlag &cancelled)
{
    const QString path = blobPath(layout, layer.digest);
    const QString plain = layout + "/plain";
    if (QFileInfo(path).size() != layer.size)
        return fail(code::corrupt, "its declared size is wrong");
    control::Hasher hash;
    TarWalk walk(budget, cancelled);
    walk.allowMissingPadding();
    const auto add = [&](QByteArrayView bytes) {
        hash.add(bytes);
        if (!walk.isZstd())
            return Result<void>();
        return checkFreeSpace(layout, bytes.size()).and_then([&] {
            return appendToFile(plain, bytes);
        });
    };
    const auto walked = walk.open(path).and_then([&] {
        return walk.run(add, [](archive_entry *, const QByteArray &) { return Result<void>(); });
    });
    QD_TRY(walked);
    if ("sha256:" + hash.finish() != diffId)
        return fail(code::corrupt, "it does not match its digest in the image configuration");
    if (!walk.isZstd())
        return Blob{layer.digest, layer.size, walk.isCompressed()};
    const Blob decompressed{diffId, QFileInfo(plain).size()};
    return appendToFile(plain, {})
        .and_then([&] { return renamePath(plain, blobPath(layout, diffId)); })
        .map([&] { return decompressed; });
}

/// Replaces the manifest's layers with the blobs to unpack.
Result<QList<LayerRecord>> verifyLayers(
    const QString &layout, Manifest &manifest, const QStringList &diffIds,
    const SkippedLayers &skipped, UnpackBudget &budget, const CancelFlag &cancelled)
{
    QList<LayerRecord> records;
    QStringList replaced;
    for (qsizetype i = 0; i < manifest.layers.size(); ++i) {
        const Blob source = manifest.layers[i];
        const UnpackBudget before = budget;
        const auto blob = skipped.contains(i)
                              ? budget.addLayer(skipped[i].entries, skipped[i].fileBytes).map([&] {
                                    return source;
                                })
                              : verifyLayer(layout, source, diffIds[i], budget, cancelled);
        if (!blob)
            return fail(blob.error().during(QStringLiteral("layer %1 is refused").arg(i + 1)));
        manifest.layers[i] = *blob;
        if (blob->digest != source.digest)
            replaced.append(source.digest);
        records.append(
            {kRecordVersion,
             budget.entries() - before.entries(),
             budget.fileBytes() - before.fileBytes(),
             {{source.digest, QString::number(source.size)}}});
    }
    for (const QString &digest : std::as_const(replaced))
        QFile::remove(blobPath(layout, digest));
    return records;
}

Result<void> moveVerifiedBlobs(
    const QString &directory, Manifest manifest, const SkippedLayers &skipped,
    const CancelFlag &cancelled)
{
    for (auto it = skipped.cend(); it != skipped.cbegin();)
        manifest.layers.removeAt((--it).key());
    auto done = makeSubdirectory(directory + "/blobs").and_then([&] {
        return makeSubdirectory(directory + "/blobs/sha256");
    });
    for (const Blob &blob : manifest.blobs()) {
        const QString path = blobPath(directory, blob.digest);
        done = done.and_then(
                       [&] { return renamePath(directory + u'/' + digestHex(blob.digest), path); })
                   .and_then([&] { return verifyBlob(path, blob, cancelled); });
    }
    return done;
}

/// Turns each global header among the extended headers at `offset` into a GNU long link name that
/// is empty, which readers ignore. Nothing else has to move.
Result<void> blankGlobalHeaders(QFile &tar, qint64 offset)
{
    enum Layout { SizeAt = 124, SizeBytes = 12, ChecksumAt = 148, TypeAt = 156, BlockBytes = 512 };
    while (tar.seek(offset)) {
        QByteArray header = tar.read(BlockBytes);
        if (header.size() < BlockBytes || !QByteArrayView("gxKL").contains(header[TypeAt]))
            return {};
        const qint64 size =
            header.mid(SizeAt, SizeBytes).replace('\0', ' ').trimmed().toUInt(nullptr, 8);
        if (header[TypeAt] == 'g') {
            header[TypeAt] = 'K';
            header.replace(ChecksumAt, 8, QByteArray(8, ' '));
            int sum = 0;
            for (const char byte : std::as_const(header))
                sum += uchar(byte);
            header.replace(ChecksumAt, 7, QByteArray::number(sum, 8).rightJustified(7, '0'));
            if (size > 0)
                header += '\0';
            if (!tar.seek(offset) || tar.write(header) != header.size())
                break;
        }
        offset += BlockBytes + (size + BlockBytes - 1) / BlockBytes * BlockBytes;
    }
    return errnoFailure("cannot write " + tar.fileName());
}

Result<void> writeTarHeader(archive *tar, const QString &name, qint64 size, const QString &path)
{
    const std::unique_ptr<archive_entry, void (*)(archive_entry *)> entry(
        archive_entry_new(), &archive_entry_free);
    archive_entry_set_pathname(entry.get(), name.toLatin1());
    archive_entry_set_mode(entry.get(), AE_IFREG | 0644);
    archive_entry_set_size(entry.get(), size);
    return archive_write_header(tar, entry.get()) < 0 ? errnoFailure("cannot write " + path)
                                                      : Result<void>();
}

Result<void> writeTarData(archive *tar, const QByteArray &bytes, const QString &path)
{
    return archive_write_data(tar, bytes.constData(), size_t(bytes.size())) < 0
               ? errnoFailure("cannot write " + path)
               : Result<void>();
}

} // namespace

Result<ArchiveContents> inspectArchive(const QString &path, const CancelFlag &cancelled)
{
    const QString plain = path + ".plain";
    UnpackBudget budget(QFileInfo(path).size());
    TarWalk walk(budget, cancelled);
    UploadedEntries entries;
    const auto store = [&](QByteArrayView bytes) {
        if (!walk.isCompressed())
            return Result<void>();
        return checkFreeSpace(path, bytes.size()).and_then([&] {
            return appendToFile(plain, bytes);
        });
    };
    const auto visit = [&](archive_entry *entry, const QByteArray &name) {
        return entries.add(walk, entry, name);
    };
    const auto walked =
        walk.open(path).and_then([&] { return walk.run(store, visit); }).and_then([&] {
            return walk.isCompressed() ? renamePath(plain, path) : Result<void>();
        });
    QD_TRY(walked);
    const bool isDocker = entries.indexes.contains("manifest.json");
    const auto images =
        isDocker ? parseDockerArchiveIndex(entries.indexes["manifest.json"]) : entries.ociImages();
    QD_TRY(images);
    return ArchiveContents{
        isDocker ? "docker-archive" : "oci-archive", *images,
        std::max(QFileInfo(path).size(), budget.diskBytes())};
}

Result<VerifiedImage> verifyCopiedImage(
    const QString &directory, qint64 sourceBytes, const CancelFlag &cancelled,
    const SkippedLayers &skipped, qint64 streamBytes)
{
    auto manifest =
        readRange(directory + "/manifest.json", 0, kMaxDocumentBytes + 1).and_then(parseManifest);
    QD_TRY(manifest);
    const auto configuration =
        moveVerifiedBlobs(directory, *manifest, skipped, cancelled)
            .and_then([&] {
                return readRange(
                    blobPath(directory, manifest->config.digest), 0, kMaxDocumentBytes);
            })
            .and_then(parseConfiguration);
    QD_TRY(configuration);
    if (configuration->diffIds.size() != manifest->layers.size())
        return fail(code::corrupt, "the manifest and the configuration list different layers");
    UnpackBudget budget(std::min(manifest->totalBytes(), sourceBytes));
    QD_TRY(budget.addStreamBytes(streamBytes));
    const auto layers =
        verifyLayers(directory, *manifest, configuration->diffIds, skipped, budget, cancelled);
    QD_TRY(layers);
    const QByteArray text = ociManifest(*manifest);
    const Blob stored{digestOf(text), text.size()};
    const auto written = appendToFile(blobPath(directory, stored.digest), text).and_then([&] {
        return writeLayoutIndex(directory, stored);
    });
    QD_TRY(written);
    return VerifiedImage{
        directory,
        stored.digest,
        manifest->config.digest,
        budget.fileBytes(),
        budget.diskBytes(),
        configuration->createdSeconds,
        *layers};
}

Result<Blob>
copyWithoutGlobalHeaders(const QString &layer, const QString &copy, const CancelFlag &cancelled)
{
    QD_TRY(appendToFile(copy, {}));
    QFile file(copy);
    if (!file.open(QIODevice::ReadWrite | QIODevice::Unbuffered))
        return errnoFailure("cannot open " + copy);
    UnpackBudget budget(kMaxUnpackedBytes);
    TarWalk walk(budget, cancelled);
    walk.allowMissingPadding();
    const auto store = [&copy](QByteArrayView bytes) {
        return checkFreeSpace(copy, bytes.size()).and_then([&] {
            return appendToFile(copy, bytes);
        });
    };
    const auto visit = [&](archive_entry *, const QByteArray &) {
        return blankGlobalHeaders(file, walk.headerOffset());
    };
    QD_TRY(walk.open(layer));
    QD_TRY(walk.run(store, visit));
    QD_TRY(blankGlobalHeaders(file, walk.headerOffset())); // those after the last entry
    control::Hasher hash;
    for (qint64 offset = 0; offset < file.size(); offset += kMebibyte) {
        if (cancelled)
            return fail(control::cancelledError());
        QD_TRY_ASSIGN(bytes, readRange(copy, offset, kMebibyte));
        hash.add(*bytes);
    }
    return Blob{"sha256:" + hash.finish(), file.size()};
}

Result<void> writeDockerArchive(
    const QString &layout, const ImportedImage &image, const QString &path,
    const CancelFlag &cancelled)
{
    QD_TRY_ASSIGN(manifest, readManifest(layout, image.manifest));
    QJsonArray layers;
    for (const Blob &layer : manifest->layers)
        layers.append(digestHex(layer.digest));
    const QJsonObject entry{
        {"Config", digestHex(manifest->config.digest)},
        {"RepoTags", QJsonArray{image.name}},
        {"Layers", layers}};
    const QByteArray index = QJsonDocument(QJsonArray{entry}).toJson();

    // Docker needs space for its own copy, usually on the same file system.
    QD_TRY(checkFreeSpace(layout, 2 * manifest->totalBytes() + image.sizeBytes));
    const ArchivePtr tar(archive_write_new(), &archive_write_free);
    archive_write_set_format_pax_restricted(tar.get());
    if (archive_write_open_filename(tar.get(), QFile::encodeName(path)) < 0)
        return errnoFailure("cannot write " + path);
    const auto write = [&](const QByteArray &bytes) {
        return cancelled ? fail(control::cancelledError()) : writeTarData(tar.get(), bytes, path);
    };
    auto done = writeTarHeader(tar.get(), "manifest.json", index.size(), path).and_then([&] {
        return write(index);
    });
    for (const Blob &blob : manifest->blobs()) {
        if (done)
            done = writeTarHeader(tar.get(), digestHex(blob.digest), blob.size, path);
        for (qint64 offset = 0; done && offset < blob.size; offset += kMebibyte)
            done = readRange(blobPath(layout, blob.digest), offset, kMebibyte).and_then(write);
    }
    if (done && archive_write_close(tar.get()) < 0)
        return errnoFailure("cannot write " + path);
    return done;
}

} // namespace qd::images
