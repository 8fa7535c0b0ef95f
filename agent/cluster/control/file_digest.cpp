// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/file_digest.h"

#include "shared/os/files.h"

#include <QFileInfo>
#include <openssl/evp.h>

namespace qd::control {

Hasher::Hasher(Algorithm algorithm)
    : m_context(EVP_MD_CTX_new(), &EVP_MD_CTX_free)
{
    const EVP_MD *const type = algorithm == Algorithm::Sha1     ? EVP_sha1()
                               : algorithm == Algorithm::Sha256 ? EVP_sha256()
                                                                : EVP_sha512();
    EVP_DigestInit_ex(m_context.get(), type, nullptr);
}

void Hasher::add(QByteArrayView bytes)
{
    EVP_DigestUpdate(m_context.get(), bytes.data(), size_t(bytes.size()));
}

QString Hasher::finish()
{
    QByteArray sum(EVP_MAX_MD_SIZE, '\0');
    unsigned size = 0;
    EVP_DigestFinal_ex(m_context.get(), reinterpret_cast<unsigned char *>(sum.data()), &size);
    return QString::fromLatin1(sum.left(size).toHex());
}

Error cancelledError()
{
    return {code::cancelled, QStringLiteral("the operation was cancelled"), {}, nullptr};
}

Result<void> verifyDigest(
    const QString &path, const QString &digest, qint64 sizeBytes, const CancelFlag &cancelled)
{
    if (const qint64 size = QFileInfo(path).size(); size != sizeBytes)
        return fail(
            code::corrupt, QStringLiteral("the blob %1 has %2 bytes, but its declared size is %3")
                               .arg(digest)
                               .arg(size)
                               .arg(sizeBytes));
    constexpr qint64 chunkBytes = 1 << 20;
    Hasher hash;
    for (qint64 offset = 0; offset < sizeBytes; offset += chunkBytes) {
        const auto bytes = readRange(path, offset, chunkBytes);
        if (!bytes || cancelled)
            return fail(bytes ? cancelledError() : bytes.error());
        hash.add(*bytes);
    }
    if ("sha256:" + hash.finish() != digest)
        return fail(
            code::corrupt, QStringLiteral("the blob %1 does not match its digest").arg(digest));
    return {};
}

} // namespace qd::control
