// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QDateTime>
#include <QJsonObject>
#include <QStringList>

/// A release file is a header of kHeaderBytes, then the image. The header holds the magic number,
/// the manifest's length, the manifest as JSON, its Ed25519 signature, and zeros.
namespace qd::update {

inline constexpr qint64 kHeaderBytes = 16'384;
inline constexpr qint64 kMaxImageBytes = qint64(4) << 30;

/// The image is a tar archive of the programs and os-release, which the node host unpacks.
inline const QString kLocalBoard = QStringLiteral("quarterdeck-local");
/// The image is a file system for /usr.
inline const QString kImageBoard = QStringLiteral("quarterdeck-amd64");

struct Manifest {
    QString version;
    QString board;
    qint64 imageBytes = 0;
    QByteArray imageSha256; ///< in hexadecimal
    QDateTime created;
    QString notes;
    QStringList components; ///< each "NAME VERSION"

    QJsonObject toJson() const;
    bool operator==(const Manifest &) const = default;
};

/// Whether the bytes start with the magic number of a release.
bool isReleaseHeader(QByteArrayView bytes);
/// Does not check the signature. Errors: code::corrupt; code::unsupported for a later format.
Result<Manifest> parseHeader(const QByteArray &header);
/// Also requires a signature by one of the PEM keys. Error code::denied if there is none.
Result<Manifest> verifyHeader(const QByteArray &header, const QByteArrayList &publicKeys);
Result<QByteArray> signHeader(const Manifest &manifest, const QByteArray &privateKey);

struct KeyPair {
    QByteArray privateKey; ///< PEM, as `openssl genpkey -algorithm ed25519` writes it
    QByteArray publicKey;
};
Result<KeyPair> generateKeyPair();

/// The contents of the *.pem files in these directories. Missing directories are skipped.
QByteArrayList loadPublicKeys(const QStringList &directories);

} // namespace qd::update
