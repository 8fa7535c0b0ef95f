// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/files.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/engine/reference.h"
#include "shared/os/file_descriptor.h"

#include <QDir>
#include <QFileInfo>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

namespace qd::images {
namespace {

FileDescriptor openPath(const QString &path, int flags)
{
    return FileDescriptor(::open(QFile::encodeName(path).constData(), flags | O_CLOEXEC, 0600));
}

} // namespace

Sha256::Sha256()
    : m_context(EVP_MD_CTX_new(), &EVP_MD_CTX_free)
{
    EVP_DigestInit_ex(m_context.get(), EVP_sha256(), nullptr);
}

void Sha256::add(QByteArrayView bytes)
{
    EVP_DigestUpdate(m_context.get(), bytes.data(), size_t(bytes.size()));
}

QString Sha256::finish()
{
    QByteArray sum(EVP_MD_get_size(EVP_sha256()), '\0');
    EVP_DigestFinal_ex(m_context.get(), reinterpret_cast<unsigned char *>(sum.data()), nullptr);
    return "sha256:" + QString::fromLatin1(sum.toHex());
}

QString Sha256::of(QByteArrayView bytes)
{
    Sha256 hash;
    hash.add(bytes);
    return hash.finish();
}

Error fileError(const char *verb, const QString &path)
{
    const int number = errno;
    const bool isFull = number == ENOSPC || number == EDQUOT;
    return {
        isFull ? code::noSpace : code::io,
        QStringLiteral("cannot %1 %2: %3").arg(QLatin1String(verb), path, qt_error_string(number)),
        {},
        nullptr};
}

Error cancelledError()
{
    return {code::cancelled, QStringLiteral("the operation was cancelled"), {}, nullptr};
}

DiskSpace diskSpace(const QString &path)
{
    struct statvfs info {};
    if (::statvfs(QFile::encodeName(path).constData(), &info) != 0)
        return {};
    // Running out of inodes stops the cluster store just as well.
    constexpr fsfilcnt_t minInodes = 1'000;
    const bool hasInodes = info.f_files == 0 || info.f_favail >= minInodes;
    return {
        hasInodes ? qint64(info.f_bavail * info.f_frsize) : 0,
        qint64(info.f_blocks * info.f_frsize)};
}

Result<void> checkFreeSpace(const QString &path, qint64 bytes)
{
    const qint64 usable = diskSpace(path).usableBytes();
    if (usable >= bytes)
        return {};
    const QString need = bytes > 0 ? QStringLiteral("%1 needed, %2 available for images")
                                         .arg(formatSize(bytes), formatSize(qMax(usable, 0)))
                                   : QStringLiteral("the rest is reserved for the cluster store");
    return fail(
        code::noSpace,
        QStringLiteral("not enough disk space (%1); free some, for example with qdctl image prune")
            .arg(need));
}

Result<void> makeDirectory(const QString &path)
{
    if (::mkdir(QFile::encodeName(path).constData(), 0700) != 0 && errno != EEXIST)
        return fail(fileError("create", path));
    return {};
}

Result<void> makeSymbolicLink(const QString &target, const QString &path)
{
    if (::symlink(QFile::encodeName(target).constData(), QFile::encodeName(path).constData()) != 0)
        return fail(fileError("create", path));
    return {};
}

Result<void> renamePath(const QString &from, const QString &to)
{
    if (std::rename(QFile::encodeName(from).constData(), QFile::encodeName(to).constData()) != 0)
        return fail(fileError("move", from));
    return {};
}

Result<void> writeAll(int file, QByteArrayView bytes, const QString &path)
{
    while (!bytes.isEmpty()) {
        const ssize_t written = ::write(file, bytes.data(), size_t(bytes.size()));
        if (written < 0 && errno != EINTR)
            return fail(fileError("write", path));
        bytes = bytes.sliced(std::max<ssize_t>(written, 0));
    }
    return {};
}

Result<void> appendToFile(const QString &path, QByteArrayView bytes)
{
    const FileDescriptor file = openPath(path, O_WRONLY | O_CREAT | O_APPEND);
    if (!file.isValid())
        return fail(fileError("write", path));
    return writeAll(file.get(), bytes, path);
}

Result<QByteArray> readRange(const QString &path, qint64 offset, qint64 size)
{
    const FileDescriptor file = openPath(path, O_RDONLY);
    struct stat info {};
    if (!file.isValid() || ::fstat(file.get(), &info) != 0)
        return fail(fileError("read", path));
    QByteArray bytes(std::clamp<qint64>(info.st_size - offset, 0, size), Qt::Uninitialized);
    const ssize_t count = ::pread(file.get(), bytes.data(), size_t(bytes.size()), offset);
    if (count < 0)
        return fail(fileError("read", path));
    bytes.truncate(count);
    return bytes;
}

Result<void> syncPath(const QString &path)
{
    const FileDescriptor file = openPath(path, O_RDONLY);
    if (!file.isValid() || ::fsync(file.get()) != 0)
        return fail(fileError("sync", path));
    return {};
}

Result<void> verifyBlob(const QString &path, const Blob &blob, const CancelFlag &cancelled)
{
    if (const qint64 size = QFileInfo(path).size(); size != blob.size)
        return fail(
            code::corrupt, QStringLiteral("the blob %1 has %2 bytes, but its declared size is %3")
                               .arg(blob.digest)
                               .arg(size)
                               .arg(blob.size));
    Sha256 hash;
    for (qint64 offset = 0; offset < blob.size; offset += kMebibyte) {
        const auto bytes = readRange(path, offset, kMebibyte);
        if (!bytes || cancelled)
            return fail(bytes ? cancelledError() : bytes.error());
        hash.add(*bytes);
    }
    if (hash.finish() != blob.digest)
        return fail(
            code::corrupt,
            QStringLiteral("the blob %1 does not match its digest").arg(blob.digest));
    return {};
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
