// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/records.h"

#include "agent/containers/images/engine/documents.h"
#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"

namespace qd::images {
namespace {

template <class Record>
Result<Record> decodeVersioned(const QByteArray &bytes, const QString &what)
{
    if (bytes.isEmpty())
        return Record();
    const auto document = parseDocument(bytes, what);
    if (!document)
        return fail(Error(document.error()).as(code::corrupt));
    const int version = (*document)[u"version"].toInt();
    if (version != kRecordVersion)
        return fail(
            version > kRecordVersion ? code::unsupported : code::corrupt,
            QStringLiteral("%1 has version %2, but this agent reads only version %3")
                .arg(what)
                .arg(version)
                .arg(kRecordVersion));
    return api::fromCbor<Record>(QCborMap::fromJsonObject(document->object()))
        .map_error([&what](const Error &error) {
            return error.during(what + " is damaged").as(code::corrupt);
        });
}

} // namespace

std::optional<ImportedImage> CatalogRecord::find(const QString &name) const
{
    for (const ImportedImage &image : images) {
        if (image.name == name)
            return image;
    }
    return std::nullopt;
}

void CatalogRecord::put(const ImportedImage &image)
{
    if (const auto earlier = find(image.name))
        replaced.append(*earlier);
    replaced.removeIf([&image](const ImportedImage &each) {
        return each.name == image.name && each.digest == image.digest;
    });
    remove(image.name);
    images.append(image);
}

void CatalogRecord::keepReplaced(const QSet<QString> &deployed)
{
    replaced.removeIf([&](const ImportedImage &image) { return !deployed.contains(image.digest); });
}

bool CatalogRecord::remove(const QString &name)
{
    return images.removeIf([&name](const ImportedImage &image) { return image.name == name; }) > 0;
}

bool NodeRecord::isImportInDocker(
    const QString &name, const QString &digest, const QString &id) const
{
    return id == digest || (inDocker.value(name) == digest &&
                            idsInDocker.value(name).split(u' ', Qt::SkipEmptyParts).contains(id));
}

Result<void> checkImportedImage(const ImportedImage &image)
{
    if (importName(image.name) != image.name || !isDigest(image.digest) ||
        !isDigest(image.manifest))
        return fail(
            code::corrupt,
            QStringLiteral("the catalog entry %1 is damaged").arg(quoted(image.name)));
    return {};
}

Result<CatalogRecord> decodeCatalog(const QByteArray &bytes)
{
    auto catalog = decodeVersioned<CatalogRecord>(bytes, "the catalog of imported images");
    QD_TRY(catalog);
    for (const ImportedImage &image : catalog->images + catalog->replaced) {
        QD_TRY(checkImportedImage(image));
    }
    return catalog;
}

Result<CredentialsRecord> decodeCredentials(const QByteArray &bytes)
{
    return decodeVersioned<CredentialsRecord>(bytes, "the list of registry credentials");
}

Result<NodeRecord> decodeNodeRecord(const QByteArray &bytes)
{
    auto record = decodeVersioned<NodeRecord>(bytes, "the list of pulled images");
    QD_TRY(record);
    for (const PulledImage &image : std::as_const(record->pulled)) {
        if (!isDigest(image.digest))
            return fail(code::corrupt, "the list of pulled images contains an invalid digest");
    }
    return record;
}

Result<LayerRecord> decodeLayerRecord(const QByteArray &bytes)
{
    auto record = decodeVersioned<LayerRecord>(bytes, "the record of a layer");
    if (record && (record->entries < 0 || record->entries > kMaxEntries || record->fileBytes < 0 ||
                   record->fileBytes > kMaxUnpackedBytes ||
                   !std::all_of(record->blobs.keyBegin(), record->blobs.keyEnd(), isDigest)))
        return fail(code::corrupt, "the record of a layer is damaged");
    return record;
}

} // namespace qd::images
