// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/disk_io.h"

#include "shared/os/files.h"

#include <openssl/evp.h>

namespace qd::update {
namespace {

constexpr qint64 kHashChunkBytes = 4 << 20;

} // namespace

tl::unexpected<Error> diskError(const char *action, const QString &disk, int errorNumber)
{
    const QString errorCode = errorNumber == ENOSPC || errorNumber == EDQUOT ? code::noSpace
                              : errorNumber == ENOENT                        ? code::notFound
                              : errorNumber == EACCES                        ? code::denied
                                                                             : code::io;
    return fail(
        errorCode, QStringLiteral("%1 %2: %3").arg(action, disk, qt_error_string(errorNumber)));
}

Result<FileDescriptor> openDisk(const QString &disk, int flags)
{
    FileDescriptor file = openFile(disk, flags);
    if (!file.isValid())
        return diskError("Cannot open", disk, errno);
    return file;
}

Result<void> writeDisk(const QString &disk, qint64 offset, QByteArrayView bytes)
{
    QD_TRY_ASSIGN(file, openDisk(disk, O_WRONLY));
    for (qint64 done = 0; done < bytes.size();) {
        const ssize_t count =
            pwrite(file->get(), bytes.data() + done, size_t(bytes.size() - done), offset + done);
        if (count <= 0 && errno != EINTR)
            return diskError("Cannot write to", disk, errno);
        done += std::max<ssize_t>(count, 0);
    }
    return {};
}

Result<QByteArray> readDisk(const QString &disk, qint64 offset, qint64 size)
{
    QD_TRY_ASSIGN(file, openDisk(disk, O_RDONLY));
    QByteArray bytes(size, Qt::Uninitialized);
    for (qint64 done = 0; done < size;) {
        const ssize_t count =
            pread(file->get(), bytes.data() + done, size_t(size - done), offset + done);
        if (count == 0)
            return fail(code::corrupt, QStringLiteral("%1 is truncated").arg(disk));
        if (count < 0 && errno != EINTR)
            return diskError("Cannot read", disk, errno);
        done += std::max<ssize_t>(count, 0);
    }
    return bytes;
}

Result<void> syncDisk(const QString &disk)
{
    QD_TRY_ASSIGN(file, openDisk(disk, O_RDONLY));
    if (fdatasync(file->get()) != 0)
        return diskError("Cannot write to", disk, errno);
    return {};
}

Result<QByteArray> hashDisk(const QString &disk, qint64 offset, qint64 size)
{
    QD_TRY_ASSIGN(file, openDisk(disk, O_RDONLY));
    posix_fadvise(file->get(), offset, size, POSIX_FADV_DONTNEED);
    // OpenSSL uses the CPU's SHA instructions; QCryptographicHash of Qt 6.4 does not.
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(
        EVP_MD_CTX_new(), EVP_MD_CTX_free);
    EVP_DigestInit(context.get(), EVP_sha256());
    for (qint64 done = 0; done < size; done += kHashChunkBytes) {
        QD_TRY_ASSIGN(chunk, readDisk(disk, offset + done, std::min(kHashChunkBytes, size - done)));
        EVP_DigestUpdate(context.get(), chunk->constData(), size_t(chunk->size()));
    }
    QByteArray digest(32, 0);
    EVP_DigestFinal(context.get(), reinterpret_cast<unsigned char *>(digest.data()), nullptr);
    return digest.toHex();
}

} // namespace qd::update
