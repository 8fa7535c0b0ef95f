// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/host_key.h"
#include "shared/base/result.h"

#include <QByteArray>
#include <QStringList>

/// OpenSSH's known_hosts format. libssh's reader gives up at a damaged line and ignores `@revoked`.
namespace qd::ssh {

inline constexpr qint64 kMaxKnownHostsBytes = 32 * 1024 * 1024;

struct PublicKey {
    QByteArray type; ///< "ssh-ed25519"
    QByteArray base64;
    bool operator==(const PublicKey &) const = default;
};

/// What the known_hosts files say about one server.
struct KnownKeys {
    QList<PublicKey> trusted;
    QList<PublicKey> trustedWithoutPort; ///< listed for the bare host name of a server on any port
    QList<PublicKey> revoked;

    /// Adds the lines that apply to the server. Damaged lines are skipped, as OpenSSH skips them.
    void parse(const QByteArray &text, const QString &host, quint16 port);
    HostKey::Standing standingOf(const PublicKey &key) const;
    /// The host key algorithms to negotiate, separated by commas; those of trusted keys come first.
    QByteArray preferredAlgorithms() const;
    bool operator==(const KnownKeys &) const = default;
};

/// A missing file counts as empty. An unreadable one is an error, because it may revoke a key.
Result<KnownKeys> readKnownHosts(const QStringList &files, const QString &host, quint16 port);

/// `name` is as hostText() returns it. False if the file cannot be written.
bool appendKnownHost(const QString &file, const QString &name, const PublicKey &key, bool hashed);

} // namespace qd::ssh
