// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::ssh {

/// The key by which a server says who it is, and what the file of known hosts says of it.
struct HostKey {
    enum class Standing {
        Known,
        New,     ///< a person has to say whether it is the right one
        Changed, ///< the file has another one: perhaps it is somebody else
        Revoked, ///< the file marks it as @revoked
    };
    QString host;        ///< as in such a file: "10.0.0.1", "[10.0.0.1]:2222"
    QString algorithm;   ///< "RSA", "ECDSA", "ssh-ed25519"
    QString fingerprint; ///< MD5: "84:16:ae:..."
    Standing standing = Standing::New;
    QString sha256; ///< the fingerprint as ssh shows it today: "SHA256:47DEQpj8..."
};

/// As files of known hosts name a server: without the usual port.
QString hostText(const QString &host, quint16 port);
/// Short where ssh has a short name for it, as in "RSA key fingerprint".
QString algorithmText(const QString &algorithm);

/// What a person is asked about a new key; the answer comes in the same line (F21).
QString trustQuestion(const HostKey &key);
bool isYes(const QString &answer);
/// After a yes.
QString trustedNote(const HostKey &key);
/// For a changed or revoked key. `file`: of the known hosts.
QString changedWarning(const HostKey &key, const QString &file);

} // namespace qd::ssh
