// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/api/wire.h"

#include <QByteArray>
#include <QList>
#include <QSslCertificate>
#include <QStringList>

/// The JSON values under /_qd/access. They hold no secrets. Keys and CAs are named by
/// security::keyId(); times are seconds since 1970.
namespace qd::access {

inline constexpr int kRecordVersion = 1;
inline constexpr qsizetype kMaxRecordBytes = 32 * 1024;

inline const QString kNodeKind = QStringLiteral("node");
inline const QString kConsoleKind = QStringLiteral("console");
/// Starts the name of a console that root has paired. The host name follows.
inline const QString kRootPrefix = QStringLiteral("root@");

/// What the cluster knows about one public key.
struct KeyRecord {
    int version = kRecordVersion;
    QString kind;
    QString name;
    QString role;
    QString ca; ///< the issuer of its latest certificate
    qint64 expiry = 0;
    qint64 lastSeen = 0; ///< 0: never

    // Consoles.
    bool revoked = false;
    bool verified = false; ///< its certificate cannot have been forged with a removed node's disk
    QStringList certificates;        ///< digests of the latest ones, oldest first
    std::optional<qint64> paired;    ///< when; absent if an agent without `rootKeys` paired it
    std::optional<qint64> dismissed; ///< when an admin revoked this very console

    // Nodes.
    QString raftId;   ///< in hex
    QString stagedCa; ///< the next CA, once the node has its key
    bool servesWorkers = false;
    bool decryptsSecrets = false;
    std::optional<bool> limitsSessions; ///< it never renews a certificate of single sign-on
    std::optional<QString> machineId;
    std::optional<QStringList> rootKeys; ///< the consoles of root on its machine
    std::optional<bool> wiped;           ///< it was removed, and its machine's data deleted
    std::optional<QString> release;      ///< of its programs; absent for 0.5 and older

    QD_FIELDS(
        version, kind, name, role, ca, expiry, lastSeen, revoked, verified, certificates, raftId,
        stagedCa, servesWorkers, decryptsSecrets, limitsSessions, paired, machineId, rootKeys,
        wiped, release, dismissed)
    bool operator==(const KeyRecord &) const = default;
};

/// The cluster's CA. It exists from the first rotation on.
struct CaRecord {
    QSslCertificate current;
    QList<QSslCertificate> history; ///< see shared/net/security/trust.h; ends with the current key
    QSslCertificate next;           ///< null unless its key is being distributed
    QSslCertificate nextCrossSigned;

    bool operator==(const CaRecord &) const = default;
};

QByteArray encode(const KeyRecord &record);
QByteArray encode(const CaRecord &record);
Result<KeyRecord> decodeKeyRecord(const QByteArray &json);
/// Also verifies that each CA is cross-signed by its predecessor.
Result<CaRecord> decodeCaRecord(const QByteArray &json);

/// Adds a certificate's digest as the latest, and drops the oldest beyond a limit.
void addCertificate(KeyRecord &record, const QString &digest);
/// The record after the next CA has become the current one.
CaRecord switchedToNext(const CaRecord &record);

} // namespace qd::access
