// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/files.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "shared/base/string_utils.h"

#include <QDir>
#include <QFileInfo>

namespace qd::images {

QString digestOf(const QByteArray &bytes)
{
    return "sha256:" + sha256Hex(bytes);
}

qint64 bytesIn(const QString &directory)
{
    qint64 total = 0;
    for (const QFileInfo &file : QDir(directory).entryInfoList(QDir::Files))
        total += file.size();
    return total;
}

Result<void> makeSymbolicLink(const QString &target, const QString &path)
{
    if (::symlink(QFile::encodeName(target).constData(), QFile::encodeName(path).constData()) != 0)
        return errnoFailure("cannot create " + path);
    return {};
}

Result<void> verifyBlob(const QString &path, const Blob &blob, const CancelFlag &cancelled)
{
    return control::verifyDigest(path, blob.digest, blob.size, cancelled);
}

QString blobPath(const QString &layout, const QString &digest)
{
    return layout + "/blobs/sha256/" + digestHex(digest);
}

bool linkKnownBlob(
    const QStringList &layouts, const Blob &blob, const QString &path, const CancelFlag &cancelled)
{
    const QString candidate = path + ".link";
    return std::ranges::any_of(layouts, [&](const QString &layout) {
        const QByteArray known = QFile::encodeName(blobPath(layout, blob.digest));
        if (::link(known.constData(), QFile::encodeName(candidate).constData()) != 0)
            return false;
        const bool isLinked = verifyBlob(candidate, blob, cancelled) && renamePath(candidate, path);
        QFile::remove(candidate); // a rename between links to the same file leaves both
        return isLinked;
    });
}

Result<void> writeLayoutIndex(const QString &layout, const Blob &manifest)
{
    return appendToFile(layout + "/oci-layout", R"({"imageLayoutVersion":"1.0.0"})").and_then([&] {
        return appendToFile(layout + "/index.json", ociIndex(manifest));
    });
}

Result<Manifest> readManifest(const QString &layout, const QString &digest)
{
    return readRange(blobPath(layout, digest), 0, kMaxDocumentBytes + 1).and_then(parseManifest);
}

} // namespace qd::images
