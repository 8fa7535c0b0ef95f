// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/key_store.h"
#include "console/client/session/profile.h"

namespace qd::session {

/// A user's configuration folder, the same for window and command line: profiles in
/// DIR/profiles/NAME.json, keys in DIR/keys or the keychain.
class UserProfiles {
public:
    /// `folder` empty: configFolder().
    explicit UserProfiles(const QString &folder = {});

    ProfileStore &store() { return m_store; }
    KeyStore &keys() { return m_secrets; }
    /// Saves a newly paired profile, with its key in the keychain if possible.
    void add(const Profile &profile, const QByteArray &keyPem, const KeyStore::Stored &done);
    /// The profile of that name; with no name, the default or the only one. code::notFound;
    /// code::badInput when there are several and none was named or is the default.
    Result<Profile> choose(const QString &name) const;
    /// Empty if no default is set, or if its profile no longer exists.
    QString defaultName() const;
    /// An empty name clears the default.
    Result<void> setDefault(const QString &name);

private:
    QString m_defaultFile;
    KeyStore m_secrets;
    ProfileStore m_store;
};

} // namespace qd::session
