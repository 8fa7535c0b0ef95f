// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/secret_store.h"

#include <QObject>
#include <functional>

namespace qd::session {

/// The private keys of a configuration directory. A key is either in the file `NAME.key` or in the
/// keychain, with a reference to its entry in `NAME.keychain`. If both exist, the file is current.
///
/// The synchronous SecretStore calls use only files and keys that unlock() has fetched. Callbacks
/// may come before the call returns, and are dropped if the store is destroyed.
class KeyStore final : public SecretStore {
public:
    enum class Location { Missing, File, Keychain };
    using Done = std::function<void(const Result<void> &)>;
    /// On success, a warning for the user or an empty string.
    using Stored = std::function<void(const Result<QString> &)>;

    /// With `filesOnly`, no key is put into the keychain.
    KeyStore(const QString &directory, bool filesOnly);

    Location location(const QString &name) const;
    /// Makes the key available to load(). Moves a key file into the keychain if that is unlocked.
    void unlock(const QString &name, const Done &done);
    /// Stores a new key in the keychain if that is unlocked, and otherwise in a file.
    void store(const QString &name, const QByteArray &key, const Stored &done);
    /// Deletes the key's keychain entry, if it has one. Call remove() afterwards.
    void removeFromKeychain(const QString &name, const Done &done);

    /// Writes a file, which the next unlock() moves.
    Result<void> save(const QString &name, const QByteArray &secret) override;
    Result<QByteArray> load(const QString &name) const override;
    void remove(const QString &name) override;

private:
    QString referenceFile(const QString &name) const;
    bool usesKeychain() const;
    void putInKeychain(const QString &name, const QByteArray &key, const Done &done);

    const QString m_directory;
    const bool m_filesOnly;
    FileSecretStore m_files;
    MemorySecretStore m_unlocked;
    QObject m_context;
};

} // namespace qd::session
