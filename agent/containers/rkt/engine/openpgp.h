// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/engine/errors.h"

#include <QDateTime>
#include <QStringList>

/// The part of OpenPGP (RFC 4880) that a key store needs. gpgv does the cryptography.
namespace qd::appc {

inline constexpr qsizetype kMaxOpenPgpBytes = 1 << 20;

struct PublicKey {
    QString fingerprint; ///< 40 lower-case hexadecimal digits
    QStringList subkeys; ///< their fingerprints
    QStringList userIds; ///< as the key claims them
    QByteArray packets;
};

/// Reads one or more version 4 public keys, binary or in ASCII armor.
Result<QList<PublicKey>> parsePublicKeys(const QByteArray &bytes);
QByteArray armoredKey(const PublicKey &key);
/// Upper case, in groups of four.
QString formatFingerprint(const QString &fingerprint);

struct Signer {
    QString userId;
    QString fingerprint; ///< of the primary key
    QString signingKey;  ///< the fingerprint of the primary key or of a subkey
    QDateTime expires;   ///< of the signature; invalid: never
};

/// Fails with code::denied if the signer's key or signature is revoked or has expired. `packets`
/// are those of all trusted copies of the key, the oldest first. They are not verified.
Result<void> checkValidity(const QByteArray &packets, const Signer &signer, const QDateTime &now);

/// Interprets the output of `gpgv --status-fd`. Errors are code::denied.
Result<Signer> parseVerification(const QString &status, bool hasSucceeded);

} // namespace qd::appc
