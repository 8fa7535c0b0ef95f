// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QList>

/// The layout of update_engine's payloads: "CrAU", the format version and the manifest's size, a
/// protobuf manifest, the data of its operations in order, and a signature. Pure.
namespace qd::update::server {

inline constexpr qint64 kPayloadHeaderBytes = 20;
inline constexpr qint64 kMaxPayloadManifestBytes = 16 << 20;

/// The data of one operation.
struct PayloadBlob {
    qint64 offset = 0; ///< in the file
    qint64 sizeBytes = 0;
    QByteArray sha256; ///< as raw bytes; empty if the manifest has none
};

/// The size of the header and the manifest, given the start of the file.
Result<qint64> payloadMetadataBytes(QByteArrayView header);
/// Reads the header and the manifest, and checks that they account for exactly `fileBytes`.
/// Errors: code::corrupt, code::limit, code::unsupported.
Result<QList<PayloadBlob>> parsePayload(QByteArrayView metadata, qint64 fileBytes);

} // namespace qd::update::server
