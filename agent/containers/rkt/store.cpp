// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/store.h"

#include "shared/os/remove_tree.h"
#include "shared/os/replace_file.h"

#include <QCryptographicHash>
#include <QFileInfo>

namespace qd::appc {
namespace {

Result<StoredImage> loadStoredImage(const QString &path)
{
    QD_TRY_ASSIGN(
        record, readRecordFile(path, kImageRecordVersion).and_then(api::fromCbor<ImageRecord>));
    QD_TRY(require(matchesWhole(record->id, "sha512-[0-9a-f]{128}"), "invalid image ID"));
    return parseImageManifest(record->manifest.toUtf8()).map([&](const ImageManifest &manifest) {
        return StoredImage{*record, manifest};
    });
}

Result<void>
addToTree(TreeNode node, const DependencyFinder &find, QStringList &seen, ImageTree &tree)
{
    if (seen.contains(node.image.key()))
        return invalid(
            "dependency " + node.image.manifest.name +
            " specified multiple times in the dependency tree for image ID: " + seen.first());
    seen.append(node.image.key());
    if (seen.size() > kMaxImagesInTree)
        return fail(code::limit, "the dependency tree has more than 128 images");
    node.whitelists.append(node.image.manifest.pathWhitelist);
    for (const Dependency &wanted : std::as_const(node.image.manifest.dependencies)) {
        const auto found = find(wanted);
        if (!found)
            return fail(found.error().during(
                "dependency " + wanted.imageName + " of " + node.image.name()));
        QD_TRY(addToTree({*found, node.whitelists}, find, seen, tree));
    }
    tree.append(std::move(node));
    return {};
}

} // namespace

Result<void> StoredImage::satisfies(const Dependency &wanted) const
{
    if (!record.id.startsWith(wanted.imageID))
        return invalid("image ID " + wanted.imageID + " expected but " + key() + " found");
    if (wanted.size != 0 && wanted.size != record.sizeBytes && wanted.size != record.fetchedBytes)
        return invalid(QStringLiteral("size %1 expected but %2 found")
                           .arg(wanted.size)
                           .arg(record.fetchedBytes));
    return checkLabels(manifest, wanted.labels);
}

Result<ImageTree> resolveTree(const StoredImage &top, const DependencyFinder &find)
{
    ImageTree tree;
    QStringList seen;
    return addToTree({top, {}}, find, seen, tree).map([&tree] { return tree; });
}

Result<StoredImage> findByName(const QList<StoredImage> &images, const Dependency &wanted)
{
    const QString version = valueOf(wanted.labels, "version");
    // Without a version, an image that was fetched as the latest has precedence.
    for (const bool needsLatest : {true, false}) {
        for (const StoredImage &image : images) {
            const bool isLatest = image.record.latest || image.name().endsWith(u":latest");
            if (image.manifest.name == wanted.imageName && image.satisfies(wanted) &&
                (isLatest || (!needsLatest && version != u"latest")))
                return image;
        }
    }
    return fail(
        code::notFound, "cannot find aci satisfying name: " +
                            quoted(versionedName(wanted.imageName, wanted.labels)) +
                            " in the local store");
}

Result<StoredImage> findById(const QList<StoredImage> &images, const QString &prefix)
{
    if (!prefix.startsWith(u"sha512-"))
        return invalid("wrong key prefix in " + quoted(prefix) + "; expected an image ID");
    QD_TRY(require(prefix.size() >= 9, "image ID too short"));
    QList<StoredImage> matches = images;
    matches.removeIf([&](const StoredImage &image) { return !image.record.id.startsWith(prefix); });
    if (matches.isEmpty())
        return fail(code::notFound, "no image IDs found for " + quoted(prefix));
    QD_TRY(require(matches.size() == 1, "ambiguous image ID: " + quoted(prefix)));
    return matches.first();
}

Store::Store(const QString &dataDirectory)
    : m_root(QFileInfo(dataDirectory).absoluteFilePath())
{
}

Result<FileDescriptor> Store::lock(int operation) const
{
    for (const char *name :
         {"cas/info", "cas/tree", "tmp", "locks", "pods/embryo", "pods/prepare", "pods/prepared",
          "pods/run", "pods/exited-garbage", "pods/garbage"})
        QD_TRY(makeDirectory(m_root + u'/' + name));
    return lockDirectory(m_root + "/locks", operation);
}

QList<StoredImage> Store::list(QStringList *warnings) const
{
    QList<StoredImage> images;
    for (const QString &name : directoryEntries(m_root + "/cas/info")) {
        if (!name.endsWith(u".json"))
            continue;
        if (const auto image = loadStoredImage(m_root + "/cas/info/" + name))
            images.append(*image);
        else if (warnings && image.error().code != code::notFound)
            warnings->append("cannot read the record " + name + ": " + image.error().text());
    }
    std::sort(images.begin(), images.end(), [](const StoredImage &a, const StoredImage &b) {
        return a.record.imported > b.record.imported;
    });
    return images;
}

Result<StoredImage> Store::add(const QString &archive, StoredImage image) const
{
    const auto writer = lockDirectory(m_root + "/cas/info", LOCK_EX);
    QD_TRY(writer);
    ImageRecord &record = image.record;
    if (const auto known = loadStoredImage(recordPath(image))) {
        record.urls += known->record.urls;
        record.urls.removeDuplicates();
        record.latest = record.latest || known->record.latest;
        if (record.fingerprint.isEmpty()) {
            record.signer = known->record.signer;
            record.fingerprint = known->record.fingerprint;
            record.signingKey = known->record.signingKey;
            record.signatureExpires = known->record.signatureExpires;
        }
    }
    record.imported = QDateTime::currentDateTimeUtc();
    const QString directory = QFileInfo(blobPath(image)).path();
    QD_TRY(makeDirectory(directory));
    QD_TRY(syncPath(archive));
    QD_TRY(renamePath(archive, blobPath(image)));
    QD_TRY(syncPath(directory));
    QD_TRY(qd::replaceFile(recordPath(image), recordJson(api::toMap(record)), 0600));
    notifyAgent();
    return image;
}

Result<void> Store::remove(const StoredImage &image) const
{
    if (!QFile::remove(recordPath(image)))
        return systemError(u"cannot remove", recordPath(image));
    notifyAgent();
    return removeTree(blobPath(image));
}

Result<void> Store::render(const ImageTree &tree, const QString &directory) const
{
    QList<Layer> layers;
    for (const TreeNode &node : tree) {
        QD_TRY_ASSIGN(aci, readAci(blobPath(node.image)));
        layers.append(aci->layer);
        layers.last().whitelists = node.whitelists;
    }
    return writeImage(
        layers, tree.last().image.record.manifest.toUtf8(), directory, ImageFormat::Directory);
}

Result<QString> Store::renderShared(const ImageTree &tree) const
{
    QCryptographicHash hash(QCryptographicHash::Sha512);
    for (const TreeNode &node : tree)
        hash.addData(node.image.record.id.toLatin1());
    const QString name = "deps-sha512-" + QString(hash.result().toHex().left(64));
    const QString target = trees() + u'/' + name;
    if (QFileInfo::exists(target))
        return name;
    QD_TRY_ASSIGN(work, makeScratch(scratch()));
    QD_TRY(render(tree, **work));
    const auto directory = lockDirectory(**work, LOCK_SH);
    if (!directory || syncfs(directory->get()) != 0)
        return systemError(u"cannot sync", **work);
    // Another process may have rendered the same images meanwhile.
    if (const auto moved = renamePath(**work, target); !moved && !QFileInfo::exists(target))
        return fail(moved.error());
    return name;
}

QString Store::blobPath(const StoredImage &image) const
{
    return m_root + "/cas/blob/sha512/" + image.record.id.mid(7, 2) + u'/' + image.key();
}

QString Store::recordPath(const StoredImage &image) const
{
    return m_root + "/cas/info/" + image.key() + ".json";
}

} // namespace qd::appc
