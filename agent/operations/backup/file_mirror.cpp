// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/file_mirror.h"

#include "agent/operations/backup/tree_walk.h"
#include "shared/base/string_utils.h"

#include <QThread>
#include <future>
#include <linux/fs.h>
#include <openssl/evp.h>
#include <sys/ioctl.h>

namespace qd::backup {
namespace {

constexpr qint64 kBlockBytes = 64 << 10;
constexpr qint64 kChunkBytes = 64 * kBlockBytes;
constexpr int kMaxCopyThreads = 8;

/// Poly1305 is fast on every CPU. Its key may be reused because no digest leaves this process.
bool digestBlock(QByteArrayView block, std::array<uchar, 16> &digest)
{
    static const QByteArray key = QByteArray::fromHex(randomHex(32).toLatin1());
    static EVP_MAC *const algorithm = EVP_MAC_fetch(nullptr, "POLY1305", nullptr);
    const std::unique_ptr<EVP_MAC_CTX, void (*)(EVP_MAC_CTX *)> mac(
        algorithm ? EVP_MAC_CTX_new(algorithm) : nullptr, EVP_MAC_CTX_free);
    size_t size = 0;
    return mac &&
           EVP_MAC_init(
               mac.get(), reinterpret_cast<const uchar *>(key.data()), key.size(), nullptr) &&
           EVP_MAC_update(mac.get(), reinterpret_cast<const uchar *>(block.data()), block.size()) &&
           EVP_MAC_final(mac.get(), digest.data(), &size, digest.size());
}

/// A file that has shrunk meanwhile reads as zeros.
bool readBlock(int file, char *block, qint64 size, qint64 offset)
{
    qint64 filled = 0;
    for (ssize_t count = 1; count > 0 && filled < size; filled += count) {
        count = pread(file, block + filled, size - filled, offset + filled);
        if (count < 0)
            return false;
    }
    memset(block + filled, 0, size - filled);
    return true;
}

} // namespace

bool FileMirror::reflink(int source, int copy) const
{
    return m_digests.empty() && ftruncate(copy, 0) == 0 && ioctl(copy, FICLONE, source) == 0;
}

Result<void>
FileMirror::copyChunk(int source, int copy, qint64 start, qint64 end, const Admit &admit)
{
    QD_TRY(admit(0));
    qint64 firstData = lseek(source, start, SEEK_DATA);
    if (firstData < 0 && errno == ENXIO)
        firstData = end;
    alignas(64) char block[kBlockBytes];
    for (qint64 offset = start; offset < end; offset += kBlockBytes) {
        const qint64 size = std::min(kBlockBytes, end - offset);
        auto &copied = m_digests[offset / kBlockBytes];
        std::array<uchar, 16> digest{};
        if (offset + size <= firstData && copied == digest)
            continue;
        if (!readBlock(source, block, size, offset))
            return errnoFailure("cannot read a file");
        if (!isAllZero({block, size}) && !digestBlock({block, size}, digest))
            return fail(code::unsupported, "OpenSSL lacks Poly1305");
        if (digest == copied)
            continue;
        QD_TRY(admit(size));
        errno = ENOSPC; // for a short write
        if (pwrite(copy, block, size, offset) != size)
            return errnoFailure("cannot write the copy");
        copied = digest;
    }
    return {};
}

Result<void>
FileMirror::copyChanges(int source, int copy, qint64 size, bool isUrgent, const Admit &admit)
{
    const bool isFirst = m_digests.empty();
    // A reflink that failed may have left a part.
    if ((isFirst && ftruncate(copy, 0) != 0) || ftruncate(copy, size) != 0)
        return errnoFailure("cannot write the copy");
    m_digests.resize((size + kBlockBytes - 1) / kBlockBytes);
    std::atomic<qint64> next = 0;
    const auto work = [&]() -> Result<void> {
        for (qint64 start = 0; (start = next.fetch_add(kChunkBytes)) < size;) {
            QD_TRY(copyChunk(source, copy, start, std::min(start + kChunkBytes, size), admit));
            if (!isFirst || isUrgent || size < kChunkBytes)
                continue;
            // The copy must neither push the source out of the cache nor hold up the pod's syncs.
            if (sync_file_range(copy, start, kChunkBytes, SYNC_FILE_RANGE_WRITE_AND_WAIT) != 0)
                return errnoFailure("cannot write the copy");
            posix_fadvise(copy, start, kChunkBytes, POSIX_FADV_DONTNEED);
        }
        return {};
    };
    const qint64 threads = isUrgent ? std::min(QThread::idealThreadCount(), kMaxCopyThreads) : 1;
    std::vector<std::future<Result<void>>> others;
    while (std::ssize(others) + 1 < std::min(threads, size / kChunkBytes))
        others.push_back(std::async(std::launch::async | std::launch::deferred, work));
    QD_TRY(work());
    for (auto &other : others)
        QD_TRY(other.get());
    return {};
}

} // namespace qd::backup
