// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/file_worker.h"

struct evp_md_ctx_st;

namespace qd::control {

/// An incremental hash for large files, for which OpenSSL is much faster than QCryptographicHash.
class Hasher {
public:
    enum class Algorithm { Sha1, Sha256, Sha512 };

    explicit Hasher(Algorithm algorithm = Algorithm::Sha256);
    void add(QByteArrayView bytes);
    /// In lower-case hexadecimal. Call it once.
    QString finish();

private:
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st *)> m_context;
};

/// For work that stops because its CancelFlag is set.
Error cancelledError();

/// Checks a file's size and its digest, "sha256:...". Blocks.
Result<void> verifyDigest(
    const QString &path, const QString &digest, qint64 sizeBytes, const CancelFlag &cancelled);

} // namespace qd::control
