// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/net/security/identity.h"
#include "shared/net/security/tls.h"

#include <QDateTime>
#include <QList>
#include <QSslCertificate>

/// Verification across CA rotations.
///
/// A CA history lists a cluster's CAs, oldest first, each cross-signed by its predecessor. Nodes
/// send it in every handshake, so a peer that trusts an earlier CA can verify the current one.
namespace qd::security {

inline constexpr qsizetype kMaxHistory = 10;

/// The holder of a verified certificate. Keys and CAs are named by keyId().
struct Peer {
    Identity identity;
    QString key;
    QString digest; ///< SHA-256 of the whole certificate, in hex
    QString issuer;
    QString anchor; ///< the trusted CA that verified it: the issuer, or a predecessor of the issuer
    QDateTime expiry;
};

/// keyFingerprint() in hex. It stays the same when a certificate is renewed.
QString keyId(const QSslCertificate &certificate);
QString certificateDigest(const QSslCertificate &certificate);

/// Whether the CA was created by a version that did not record the keys that it certified.
bool predatesKeyRecords(const QSslCertificate &authority);
/// Whether `certificate` is a CA certificate for another key, signed by `authority`.
bool isSuccessor(const QSslCertificate &certificate, const QSslCertificate &authority);
/// Whether two thirds of the certificate's lifetime have passed.
bool isRenewalDue(const QSslCertificate &certificate, const QDateTime &now);

/// Verifies the first certificate of `chain` against `authority`, a successor of it that the chain
/// proves, or one of `retired`. Errors are those of verifyPeer().
Result<Peer> identify(
    const QList<QSslCertificate> &chain, const QSslCertificate &authority,
    const QList<QSslCertificate> &retired = {},
    const QDateTime &now = QDateTime::currentDateTimeUtc());

/// Refuses a peer that is not a node.
Result<void> requireNode(const Peer &peer);

/// A client's check of the chain that a node presented.
Result<Identity> verifyServer(const QList<QSslCertificate> &chain, const Credentials &credentials);

} // namespace qd::security
