// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/image_store.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/platform.h"
#include "agent/containers/images/tool.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/os/remove_tree.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QFileInfo>

namespace qd::images {
namespace {

QStringList namesIn(const QString &directory)
{
    return QDir(directory).entryList(QDir::AllEntries | QDir::NoDotAndDotDot);
}

QSet<QString> digestsIn(const QString &directory)
{
    QSet<QString> digests;
    for (const QString &name : namesIn(directory)) {
        if (isDigest("sha256:" + name))
            digests.insert("sha256:" + name);
    }
    return digests;
}

/// A directory of `roots` or `stacks`. With fewer than two layers, `rootfs` is the complete root.
Result<void> writeRoot(const QString &root, const QStringList &ids, const QByteArray &configuration)
{
    auto done = makeSubdirectory(root)
                    .and_then([&] { return makeSubdirectory(root + "/layers"); })
                    .and_then([&] { return appendToFile(root + "/config.json", configuration); });
    for (qsizetype i = 0; done && i < ids.size(); ++i)
        done = makeSymbolicLink(
            "../../../layers/" + digestHex(ids[i]) + "/fs", root + "/layers/" + QString::number(i));
    if (done && ids.size() < 2)
        done = makeSymbolicLink(ids.isEmpty() ? "layers" : "layers/0", root + "/rootfs");
    return done;
}

} // namespace

ImageStore::ImageStore(QString directory)
    : m_directory(std::move(directory))
{
}

Result<void> ImageStore::load()
{
    loadRoots();
    m_contents = digestsIn(m_directory + "/content");
    for (const QString &name : namesIn(m_directory + "/staging"))
        discard(m_directory + "/staging/" + name);
    const QString path = m_directory + "/node.json";
    if (!QFileInfo::exists(path))
        return {};
    const auto record = readRange(path, 0, kMaxDocumentBytes + 1).and_then(decodeNodeRecord);
    if (!record)
        return fail(record.error().during("Cannot read " + path));
    m_record = *record;
    m_record.pulled.removeIf(
        [this](const PulledImage &image) { return !m_roots.contains(image.digest); });
    return {};
}

void ImageStore::loadRoots()
{
    // Without its record, a layer is still usable. It only has to be downloaded to be recognized.
    for (const QString &id : digestsIn(m_directory + "/layers")) {
        const auto record = readRange(layerDirectory(id) + "/layer.json", 0, kMaxDocumentBytes);
        m_layers.insert(id, record.and_then(decodeLayerRecord).value_or(LayerRecord()));
    }
    const auto linksEvenIfBroken = QDir::Dirs | QDir::System | QDir::NoDotAndDotDot;
    for (const QString &parent : {m_directory + "/roots/", m_directory + "/stacks/"}) {
        for (const QString &digest : digestsIn(parent)) {
            const QDir links(parent + digestHex(digest) + "/layers");
            QStringList &ids = m_layersOfRoots[digest];
            for (const QFileInfo &link : links.entryInfoList(linksEvenIfBroken))
                ids.append("sha256:" + link.symLinkTarget().section(u'/', -2, -2));
            m_roots.insert(digest);
            if (!std::ranges::all_of(ids, [this](const auto &id) { return m_layers.contains(id); }))
                remove({digest}); // a power failure has interrupted its removal
        }
    }
}

Result<ImageStore::Staging> ImageStore::stage()
{
    const QString name = "/staging/" + randomHex(8);
    for (const QString &each :
         QStringList{"", "/roots", "/stacks", "/layers", "/content", "/staging", name}) {
        QD_TRY(makeSubdirectory(m_directory + each));
    }
    // Unpacked images contain setuid programs and device nodes.
    if (!QFile::setPermissions(m_directory, QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner))
        return errnoFailure("cannot restrict access to " + m_directory);
    return Staging(new QString(m_directory + name), [this](const QString *path) {
        discard(*path);
        delete path;
    });
}

ImageStore::Pin ImageStore::pin(const QString &digest)
{
    ++m_pins[digest];
    return Pin(this, [this, digest](const void *) {
        if (--m_pins[digest] > 0)
            return;
        m_pins.remove(digest);
        Q_EMIT unpinned();
    });
}

QString ImageStore::rootDirectory(const QString &digest) const
{
    return unpackedDirectory(digest) +
           (m_layersOfRoots.value(digest).size() > 1 ? "/layers" : "/rootfs");
}

QString ImageStore::unpackedDirectory(const QString &digest) const
{
    const bool isStack = m_layersOfRoots.value(digest).size() > 1;
    return m_directory + (isStack ? "/stacks/" : "/roots/") + digestHex(digest);
}

QString ImageStore::layerDirectory(const QString &id) const
{
    return m_directory + "/layers/" + digestHex(id);
}

QStringList ImageStore::contentDirectories() const
{
    QStringList directories;
    for (const QString &manifest : m_contents)
        directories.append(contentDirectory(manifest));
    return directories;
}

QString ImageStore::contentDirectory(const QString &manifest) const
{
    return m_directory + "/content/" + digestHex(manifest);
}

Result<Configuration> ImageStore::configOf(const QString &digest)
{
    if (m_configs.contains(digest))
        return m_configs.value(digest);
    const QString path = unpackedDirectory(digest) + "/config.json";
    QD_TRY_ASSIGN(parsed, readRange(path, 0, kMaxDocumentBytes).and_then(parseConfiguration));
    return *m_configs.insert(digest, *parsed);
}

Result<void> ImageStore::checkRunnable(const QString &digest, const QString &name)
{
    QD_TRY_ASSIGN(configuration, configOf(digest));
    return checkArchitecture(name, configuration->architecture);
}

Task<> ImageStore::unpack(VerifiedImage image, Pin source, LooseLayers loose)
{
    const QString digest = image.digest;
    auto shared =
        m_unpacks.run(digest, unpackOnce(std::move(image), std::move(source), std::move(loose)));
    co_return co_await shared;
}

Task<> ImageStore::unpackOnce(VerifiedImage image, Pin source, LooseLayers loose)
{
    const Pin held = std::move(source);
    if (m_roots.contains(image.digest))
        co_return {};
    QD_CO_TRY_ASSIGN(staging, stage());
    const QString scratch = **staging;
    auto read = onWorker<ImageParts>(
        [image](const CancelFlag &) { return readImageParts(image.layout, image.manifest); });
    QD_CO_TRY_ASSIGN(parts, co_await read);
    const QStringList ids = layerIds(parts->diffIds);
    QList<Pin> pins;
    UnpackBudget stored(kMaxUnpackedBytes);
    for (const QString &id : ids) {
        pins.append(pin(id));
        std::ignore = stored.addLayer(m_layers.value(id).entries, m_layers.value(id).fileBytes);
    }
    qint64 neededBytes = image.diskBytes - stored.diskBytes();
    for (auto it = loose.cbegin(); it != loose.cend(); ++it) {
        if (it->directory.isEmpty())
            continue;
        if (m_layers.contains(ids[it.key()]))
            QD_CO_TRY(co_await eraseTree(it->directory));
        else
            neededBytes -= it->content.diskBytes();
    }
    const QString root = scratch + "/root";
    QD_CO_TRY_ASSIGN(room, co_await reserveForImage(m_directory, neededBytes));
    auto done = makeSubdirectory(scratch + "/layers").and_then([&] {
        return writeRoot(root, ids, parts->configuration);
    });
    QString top = QStringLiteral("/"); // an image without layers takes the mode of the node's root
    for (qsizetype i = 0; done && i < ids.size(); ++i) {
        const Blob &blob = parts->layers[i];
        const LayerJob job{
            scratch,          i, blobPath(image.layout, blob.digest), blob, parts->diffIds[i],
            digestHex(ids[i])};
        const bool isStored = m_layers.contains(ids[i]);
        if (!isStored && loose.contains(i))
            done = co_await adoptLayer(job, loose.take(i));
        else if (!isStored)
            done = co_await unpackLayer(&job);
        top = (isStored ? layerDirectory(ids[i]) : scratch + u'/' + job.name) + "/fs";
        if (done)
            done = makeSymbolicLink(top, scratch + "/layers/" + QString::number(i));
    }
    if (done)
        done = copyOwnerAndMode(top, root + "/layers");
    if (done)
        done = co_await commitLayers(&scratch, &ids, &image);
    const QString parent = m_directory + (ids.size() > 1 ? "/stacks" : "/roots");
    if (done)
        done = renamePath(root, parent + u'/' + digestHex(image.digest));
    QD_CO_TRY(done);
    m_roots.insert(image.digest);
    m_layersOfRoots.insert(image.digest, ids);
    Q_EMIT changed();
    co_return co_await syncDirectory(parent);
}

Task<>
ImageStore::commitLayers(const QString *scratch, const QStringList *ids, const VerifiedImage *image)
{
    constexpr qsizetype maxBlobsOfLayer = 16;
    const ToolCall sync{"sync", {"--file-system", *scratch}};
    QD_CO_TRY(co_await runTool(sync));
    QMap<QString, QByteArray> files;
    for (qsizetype i = 0; i < ids->size(); ++i) {
        // Another image may have added the same layer meanwhile.
        const QString &id = ids->at(i);
        if (!m_layers.contains(id)) {
            QD_CO_TRY(renamePath(*scratch + u'/' + digestHex(id), layerDirectory(id)));
        }
        LayerRecord &known = m_layers[id];
        LayerRecord record = image->layers.value(i);
        record.blobs.insert(known.blobs);
        if (record.blobs != known.blobs && record.blobs.size() <= maxBlobsOfLayer) {
            known = record;
            files.insert(layerDirectory(id) + "/layer.json", encodeRecord(record));
        }
    }
    auto write = onWorker<void>(
        [file = m_recordFile, files, parent = m_directory + "/layers"](const CancelFlag &) {
            const std::lock_guard lock(file->mutex);
            auto written = syncPath(parent);
            for (auto it = files.cbegin(); written && it != files.cend(); ++it)
                written = replaceFile(it.key(), it.value(), 0600);
            return written;
        });
    co_return co_await write;
}

Task<> ImageStore::addContent(QString layout, QString manifest)
{
    const QString blobs = layout + "/blobs/sha256";
    auto sync =
        onWorker<void>([layout, blobs, known = contentDirectories()](const CancelFlag &cancelled) {
            QStringList paths{
                layout + "/oci-layout", layout + "/index.json", blobs, layout + "/blobs", layout};
            for (const QString &name : namesIn(blobs)) {
                const QString path = blobs + u'/' + name;
                linkKnownBlob(known, {"sha256:" + name, QFileInfo(path).size()}, path, cancelled);
                paths.prepend(path);
            }
            Result<void> synced;
            for (const QString &path : std::as_const(paths))
                synced = synced.and_then([&path] { return syncPath(path); });
            return synced;
        });
    QD_CO_TRY(co_await sync);
    if (!m_contents.contains(manifest)) {
        QD_CO_TRY(renamePath(layout, contentDirectory(manifest)));
        m_contents.insert(manifest);
        Q_EMIT changed();
    }
    co_return co_await syncDirectory(m_directory + "/content");
}

Task<> ImageStore::syncDirectory(const QString &path)
{
    return onWorker<void>([path](const CancelFlag &) { return syncPath(path); });
}

QSet<QString> ImageStore::unreferenced(const QSet<QString> &digests) const
{
    QSet<QString> layers(m_layers.keyBegin(), m_layers.keyEnd());
    for (const QStringList &ids : m_layersOfRoots)
        layers -= QSet<QString>(ids.begin(), ids.end());
    QSet<QString> found = ((m_roots | m_contents) - digests) | layers;
    found.removeIf([this](const QString &digest) { return m_pins.contains(digest); });
    return found;
}

void ImageStore::remove(const QSet<QString> &digests)
{
    for (const QString &digest : digests) {
        const QString path = m_roots.contains(digest)    ? unpackedDirectory(digest)
                             : m_layers.contains(digest) ? layerDirectory(digest)
                                                         : contentDirectory(digest);
        const QString trash = m_directory + "/staging/" + randomHex(8);
        if (const auto moved = renamePath(path, trash); !moved && QFileInfo::exists(path)) {
            qCWarning(lcNode).noquote() << "images:" << moved.error().text();
            continue;
        }
        m_roots.remove(digest);
        m_layersOfRoots.remove(digest);
        m_layers.remove(digest);
        m_contents.remove(digest);
        m_configs.remove(digest);
        discard(trash);
    }
    Q_EMIT changed();
}

Task<> ImageStore::saveRecord()
{
    return onWorker<void>([file = m_recordFile, generation = ++m_recordGeneration,
                           path = m_directory + "/node.json",
                           bytes = encodeRecord(m_record)](const CancelFlag &) {
        const std::lock_guard lock(file->mutex);
        if (generation < file->generation)
            return Result<void>();
        return replaceFile(path, bytes, 0600).map([&] { file->generation = generation; });
    });
}

void ImageStore::discard(const QString &path)
{
    m_discarded.append(path);
    if (!m_deletion.isRunning())
        m_deletion = deleteDiscarded().spawn(&m_tasks, ignore);
}

Task<> ImageStore::deleteDiscarded()
{
    using namespace std::chrono_literals;
    constexpr int maxAttempts = 5;
    co_await yield();
    while (!m_discarded.isEmpty()) {
        const ToolCall call{
            "rm", QStringList{"-rf", "--one-file-system", "--"} + std::exchange(m_discarded, {})};
        auto removed = co_await runTool(call);
        // A program that has just been killed may still have created a file.
        for (int attempt = 1; !removed && attempt < maxAttempts; ++attempt) {
            co_await sleepFor(500ms);
            removed = co_await runTool(call);
        }
        if (!removed)
            qCWarning(lcNode).noquote() << "images:" << removed.error().text();
    }
    co_return {};
}

} // namespace qd::images
