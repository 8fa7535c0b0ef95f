// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"
#include "agent/store/encryption/engine/keyring.h"

namespace qd::encryption {

inline constexpr QLatin1String kKubernetesSecrets("/registry/secrets");
inline constexpr QLatin1String kAgentSecrets("/_qd/_secrets");
/// Exists if encryption is on. Its own value is not encrypted.
inline constexpr QLatin1String kRecordKey("/_qd/_secrets/encryption");
inline constexpr qsizetype kMaxRecordBytes = 256 * 1024;
/// The `storeFormat` without which a leader of 0.5 refuses a joining agent. Commands and snapshots
/// keep their own version, store::kStoreFormat.
inline constexpr int kEncryptedFormat = 3;

/// Whether the value at this canonical path is encrypted.
bool isSecretPath(const QString &path);

/// The cluster's encryption settings.
struct Record {
    QByteArray keyId; ///< for new values; empty until a new cluster stores its first secret
    qint64 createdSeconds = 0;
    QByteArray sealedRoots;   ///< the root keys so far, for voters that join later
    bool isRewriting = false; ///< values or the event history may predate the key
    /// The store index at which the last rewrite ended. Each voter then purges its files.
    qint64 rewrittenIndex = 0;

    bool operator==(const Record &) const = default;
};

QByteArray encodeRecord(const Record &record);
Result<Record> decodeRecord(const QByteArray &json);
/// Decodes the response to a read of kRecordKey. code::keyNotFound: encryption is off.
Result<Record> recordIn(const Result<store::Event> &read);

/// A record with a new key, derived from `rootKey`, which must be in the keyring.
Result<Record> recordWithNewKey(const Keyring &keys, const QByteArray &rootKey, qint64 nowSeconds);
Result<QByteArrayList> rootsIn(const Record &record, const Keyring &keys);

} // namespace qd::encryption
