// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::images {

inline const QString kDockerHub = QStringLiteral("docker.io");

/// An image's name, normalized as by Docker: "busybox" is "docker.io/library/busybox:latest".
struct Reference {
    QString registry;   ///< HOST[:PORT]
    QString repository; ///< such as "library/busybox"
    QString tag;        ///< empty if there is a digest, which takes precedence
    QString digest;     ///< of a manifest; may be empty

    QString fullName() const;
    /// As `docker images` shows it, such as "busybox:latest". Images are stored under this name.
    QString shortName() const;

    bool operator==(const Reference &) const = default;
};

/// Parses [HOST[:PORT]/]PATH[:TAG][@DIGEST]. Errors are code::badInput.
Result<Reference> parseReference(const QString &text);
/// The short name of a reference.
Result<QString> normalizeName(const QString &text);
/// Validates HOST[:PORT], and maps the aliases of Docker Hub to "docker.io".
Result<QString> parseRegistry(const QString &text);

/// Whether this is "sha256:" and 64 lowercase hex digits.
bool isDigest(const QString &text);
/// The hex digits of a valid digest.
QString digestHex(const QString &digest);

} // namespace qd::images
