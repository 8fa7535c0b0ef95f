// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/documents.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"

#include <QDateTime>
#include <QJsonArray>
#include <QSet>

namespace qd::images {
namespace {

constexpr const char *kRefNameAnnotation = "org.opencontainers.image.ref.name";

Result<Blob> parseDescriptor(const QJsonValue &value)
{
    const Blob blob{
        value[u"digest"].toString(), value[u"size"].toInteger(-1),
        value[u"mediaType"].toString().endsWith(u"gzip")};
    if (!isDigest(blob.digest))
        return invalid(QStringLiteral("%1 is not a SHA-256 digest").arg(quoted(blob.digest)));
    if (blob.size < 0 || blob.size > kMaxUnpackedBytes)
        return fail(code::badInput, QStringLiteral("the size of %1 is invalid").arg(blob.digest));
    return blob;
}

QJsonObject descriptorOf(const Blob &blob, const char *mediaType)
{
    return {{"mediaType", mediaType}, {"digest", blob.digest}, {"size", blob.size}};
}

Result<void> checkImageCount(qsizetype count)
{
    if (count == 0)
        return fail(code::badInput, "the archive contains no image");
    if (count > kMaxNamesInArchive)
        return fail(code::limit, "the archive contains more than 100 images or names");
    return {};
}

} // namespace

Result<QJsonDocument> parseDocument(const QByteArray &bytes, const QString &what)
{
    if (bytes.size() > kMaxDocumentBytes)
        return fail(code::limit, QStringLiteral("%1 is larger than 4 MiB").arg(what));
    if (const auto nesting = checkJsonNesting(bytes); !nesting)
        return fail(nesting.error().during(QStringLiteral("%1 is too complex").arg(what)));
    return parseJsonDocument(bytes, what + " is not valid JSON: {reason}");
}

QList<Blob> Manifest::blobs() const
{
    QList<Blob> all{config};
    QSet<QString> seen{config.digest};
    for (const Blob &layer : layers) {
        if (!seen.contains(layer.digest))
            all.append(layer);
        seen.insert(layer.digest);
    }
    return all;
}

qint64 Manifest::totalBytes() const
{
    qint64 total = 0;
    for (const Blob &blob : blobs())
        total += blob.size;
    return total;
}

Result<Manifest> parseManifest(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(document, parseDocument(bytes, "the manifest"));
    const QJsonObject object = document->object();
    if (object[u"schemaVersion"] != 2 || !object[u"config"].isObject())
        return fail(code::badInput, "the manifest does not describe a container image");
    QD_TRY_ASSIGN(config, parseDescriptor(object[u"config"]));
    if (config->size > kMaxDocumentBytes)
        return fail(code::limit, "the image configuration is larger than 4 MiB");
    const QJsonArray layers = object[u"layers"].toArray();
    if (layers.size() > kMaxLayers)
        return fail(code::limit, "the image has more than 127 layers");
    Manifest manifest{{config->digest, config->size}, {}};
    for (const QJsonValue value : layers) {
        QD_TRY_ASSIGN(layer, parseDescriptor(value));
        manifest.layers.append(*layer);
    }
    return manifest;
}

QByteArray ociManifest(const Manifest &manifest)
{
    QJsonArray layers;
    for (const Blob &layer : manifest.layers) {
        layers.append(descriptorOf(
            layer, layer.isCompressed ? "application/vnd.oci.image.layer.v1.tar+gzip"
                                      : "application/vnd.oci.image.layer.v1.tar"));
    }
    return compactJson(QJsonObject{
        {"schemaVersion", 2},
        {"mediaType", kOciManifestType},
        {"config", descriptorOf(manifest.config, "application/vnd.oci.image.config.v1+json")},
        {"layers", layers}});
}

QByteArray ociIndex(const Blob &manifest)
{
    QJsonObject descriptor = descriptorOf(manifest, kOciManifestType);
    descriptor.insert(u"annotations", QJsonObject{{kRefNameAnnotation, kLayoutTag}});
    return compactJson(QJsonObject{{"schemaVersion", 2}, {"manifests", QJsonArray{descriptor}}});
}

QString manifestForPlatform(const QJsonObject &list, const QString &architecture)
{
    const QJsonArray manifests = list[u"manifests"].toArray();
    for (const QJsonValue entry : manifests) {
        const QJsonValue platform = entry[u"platform"];
        if (platform[u"os"].toString() == u"linux" && platform[u"architecture"] == architecture &&
            isDigest(entry[u"digest"].toString()))
            return entry[u"digest"].toString();
    }
    return {};
}

Result<Configuration> parseConfiguration(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(document, parseDocument(bytes, "the image configuration"));
    const QJsonObject object = document->object();
    if (const QString system = object[u"os"].toString("linux"); system != u"linux")
        return fail(
            code::unsupported,
            QStringLiteral("the image is for %1, not for Linux").arg(quoted(system)));
    const auto created = QDateTime::fromString(object[u"created"].toString(), Qt::ISODate);
    Configuration configuration{
        object[u"config"].toObject(),
        {},
        created.isValid() ? std::max<qint64>(created.toSecsSinceEpoch(), 0) : 0,
        object[u"architecture"].toString()};
    const QJsonArray diffIds = object[u"rootfs"][u"diff_ids"].toArray();
    for (const QJsonValue diffId : diffIds)
        configuration.diffIds.append(diffId.toString());
    return configuration;
}

Result<QString> importName(const QString &text)
{
    QD_TRY_ASSIGN(reference, parseReference(text));
    if (!reference->digest.isEmpty())
        return invalid(
            QStringLiteral("Invalid image name %1: an imported image needs a tag, not a digest")
                .arg(quoted(text)));
    return reference->shortName();
}

Result<QList<ArchivedImage>> parseDockerArchiveIndex(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(document, parseDocument(bytes, "manifest.json"));
    const QJsonArray entries = document->array();
    QD_TRY(checkImageCount(entries.size()));
    QList<ArchivedImage> images;
    for (const QJsonValue entry : entries) {
        ArchivedImage image{QStringLiteral(":@%1").arg(images.size()), {}, {}};
        const QJsonArray tags = entry[u"RepoTags"].toArray();
        for (const QJsonValue tag : tags) {
            QD_TRY_ASSIGN(name, importName(tag.toString()));
            image.names.append(*name);
        }
        image.names.removeDuplicates();
        images.append(image);
    }
    return images;
}

Result<QList<ArchivedImage>> parseOciArchiveIndex(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(document, parseDocument(bytes, "index.json"));
    const QJsonArray entries = (*document)[u"manifests"].toArray();
    QD_TRY(checkImageCount(entries.size()));
    QList<ArchivedImage> images;
    QMap<QString, QString> digestOfRef;
    for (const QJsonValue entry : entries) {
        QD_TRY_ASSIGN(manifest, parseDescriptor(entry));
        const QJsonObject annotations = entry[u"annotations"].toObject();
        const QString ref = annotations[QLatin1String(kRefNameAnnotation)].toString();
        if (entries.size() > 1 &&
            (ref.isEmpty() || digestOfRef.value(ref, manifest->digest) != manifest->digest))
            return invalid(
                "the images in index.json have no distinct names; import one image at a time");
        digestOfRef.insert(ref, manifest->digest);
        ArchivedImage image{entries.size() > 1 ? u':' + ref : QString(), {}, *manifest};
        // Many tools put only the tag into the standard annotation.
        const bool isFullName = ref.contains(u':') || ref.contains(u'/');
        const QString name =
            annotations[u"io.containerd.image.name"].toString(isFullName ? ref : QString());
        if (!name.isEmpty()) {
            QD_TRY_ASSIGN(normalized, importName(name));
            image.names.append(*normalized);
        }
        images.append(image);
    }
    return images;
}

Result<QList<ArchivedImage>> assignNames(QList<ArchivedImage> images, const QString &requested)
{
    if (!requested.isEmpty()) {
        if (images.size() != 1)
            return invalid(
                QStringLiteral("the archive contains %1 images, so one name cannot apply; omit it")
                    .arg(images.size()));
        images.first().names = QStringList{requested};
    }
    QSet<QString> seen;
    for (const ArchivedImage &image : std::as_const(images)) {
        if (image.names.isEmpty())
            return invalid("an image in the archive has no name; import it alone with a name");
        for (const QString &name : image.names) {
            if (seen.contains(name))
                return invalid(QStringLiteral("two images in the archive are named %1").arg(name));
            seen.insert(name);
        }
    }
    return checkImageCount(seen.size()).map([&images] { return images; });
}

} // namespace qd::images
