// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/layers.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/tool.h"
#include "shared/base/layer_stack.h"
#include "shared/base/log.h"
#include "shared/base/user_namespace.h"
#include "shared/os/remove_tree.h"

#include <QFile>
#include <QJsonArray>

namespace qd::images {
namespace {

/// An OCI layout with an image of only this layer.
Result<void> writeLayerLayout(const QString &layout, const LayerJob &job)
{
    const QJsonObject rootfs{{"type", "layers"}, {"diff_ids", QJsonArray{job.diffId}}};
    const QByteArray config = QJsonDocument(QJsonObject{{"rootfs", rootfs}}).toJson();
    const QByteArray manifest = ociManifest({{digestOf(config), config.size()}, {job.blob}});
    return appendToFile(blobPath(layout, digestOf(config)), config)
        .and_then([&] { return appendToFile(blobPath(layout, digestOf(manifest)), manifest); })
        .and_then([&] { return makeSymbolicLink(job.blobFile, blobPath(layout, job.blob.digest)); })
        .and_then([&] {
            return writeLayoutIndex(layout, {digestOf(manifest), manifest.size()});
        });
}

Task<> runUmoci(const LayerJob *job)
{
    const QString upper = job->name + "/fs";
    const QString work = job->name + "-work";
    const QString layout = job->name + "-layout";
    const QString base = job->scratch + u'/';
    const QStringList directories{
        job->name, upper, work, "merged", layout, layout + "/blobs", layout + "/blobs/sha256"};
    Result<void> ready;
    for (const QString &each : directories)
        ready = ready.and_then([&] { return makeSubdirectory(base + each); });
    ready = ready.and_then([&] { return writeLayerLayout(base + layout, *job); });
    const bool isLowest = job->position == 0;
    if (ready && !isLowest)
        ready =
            copyOwnerAndMode(base + "layers/" + QString::number(job->position - 1), base + upper);
    if (ready && isLowest && chmod(QFile::encodeName(base + upper).constData(), 0755) != 0)
        ready = errnoFailure("cannot change the mode of " + base + upper);
    QD_CO_TRY(ready);
    ToolCall call{
        "umoci",
        {"raw", "unpack", "--image", layout + u':' + kLayoutTag,
         base + (isLowest ? upper : QStringLiteral("merged"))},
        job->scratch};
    call.check = [job] { return checkFreeSpace(job->scratch, 0); };
    // The upper directory must be complete in itself. The store syncs it later.
    if (!isLowest)
        call.overlay =
            QByteArray::fromStdString(lowerLayersOption(QFile::encodeName(base).toStdString())) +
            ",upperdir=" + upper.toLatin1() + ",workdir=" + work.toLatin1() +
            ",index=off,metacopy=off,volatile" +
            (isInUserNamespace() ? overlayAttributeOption() : ",redirect_dir=off");
    const auto unpacked = co_await runTool(call);
    co_return unpacked.map([](const QByteArray &) {});
}

} // namespace

QStringList layerIds(const QStringList &diffIds)
{
    QStringList ids;
    for (const QString &diffId : diffIds)
        ids.append(digestOf((ids.value(ids.size() - 1) + u' ' + diffId).toUtf8()));
    return ids;
}

Result<ImageParts> readImageParts(const QString &layout, const QString &manifest)
{
    QD_TRY_ASSIGN(listed, readManifest(layout, manifest));
    const auto text = readRange(blobPath(layout, listed->config.digest), 0, kMaxDocumentBytes);
    QD_TRY_ASSIGN(configuration, text.and_then(parseConfiguration));
    if (configuration->diffIds.size() != listed->layers.size())
        return fail(code::corrupt, "the manifest and the configuration list different layers");
    return ImageParts{listed->layers, configuration->diffIds, *text};
}

Task<> unpackLayer(const LayerJob *job)
{
    if (!job->isZstd) {
        const auto first = co_await runUmoci(job);
        if (first || !first.error().text().contains(u"unknown typeflag '\\x67'"))
            co_return first;
    }
    const QString result = job->scratch + u'/' + job->name;
    LayerJob second = *job;
    second.name += "-plain";
    second.blobFile = result + ".tar";
    auto copy =
        onWorker<Blob>([from = job->blobFile, to = second.blobFile](const CancelFlag &cancelled) {
            return copyWithoutGlobalHeaders(from, to, cancelled);
        });
    QD_CO_TRY_ASSIGN(blob, co_await copy);
    second.blob = *blob;
    second.diffId = blob->digest;
    QD_CO_TRY(co_await runUmoci(&second));
    if (!job->isZstd)
        QD_CO_TRY(renamePath(result, result + "-failed"));
    co_return renamePath(result + "-plain", result);
}

Task<> adoptLayer(LayerJob job, LooseLayer layer)
{
    if (!layer.directory.isEmpty()) {
        auto fit = onWorker<void>([layer, scratch = job.scratch](const CancelFlag &) {
            return fitLayer(layer, scratch);
        });
        const auto fitted = co_await fit;
        if (fitted)
            co_return renamePath(layer.directory, job.scratch + u'/' + job.name);
        QD_CO_TRY(co_await discardLooseLayer(&layer, fitted.error().text()));
    }
    // The store has reserved nothing for a layer that was already on the disk.
    const qint64 freedBytes = layer.directory.isEmpty() ? 0 : layer.content.diskBytes();
    const qint64 copyBytes = layer.isZstd ? layer.streamBytes : 0;
    QD_CO_TRY_ASSIGN(room, co_await reserveForImage(job.scratch, freedBytes + copyBytes));
    job.blobFile = layer.blobFile;
    job.blob = layer.blob;
    job.isZstd = layer.isZstd;
    co_return co_await unpackLayer(&job);
}

Task<> discardLooseLayer(const LooseLayer *layer, QString cause)
{
    qCInfo(lcNode) << "images: leaving the layer" << layer->blob.digest << "to umoci:" << cause;
    co_return co_await eraseTree(layer->directory);
}

Result<void> copyOwnerAndMode(const QString &from, const QString &to)
{
    const QByteArray path = QFile::encodeName(to);
    struct stat about {};
    if (stat(QFile::encodeName(from).constData(), &about) != 0 ||
        chown(path.constData(), about.st_uid, about.st_gid) != 0 ||
        chmod(path.constData(), about.st_mode & ALLPERMS) != 0)
        return errnoFailure("cannot change the mode of " + to);
    return {};
}

} // namespace qd::images
