// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/cloudconfig/plan.h"

#include <functional>

/// Changes this machine's accounts. Every call blocks.
namespace qd::cloudconfig {

using Log = std::function<void(const QString &)>;

bool userExists(const QString &name);

/// Fails if the user's ID belongs to another account.
Result<void> checkUserId(const UserChange &user);

/// Creates or updates the user, and creates any missing groups. A user never leaves a group.
Result<void> ensureUser(const UserChange &user, const Log &log);

/// SSH keys need a home directory. Creates an empty one, if the user has none.
Result<void> ensureHomeForKeys(const QString &user, const Log &log);

/// Replaces the key set `setName` in the user's ~/.ssh/authorized_keys. Warns of each lost key.
Result<void> authorizeKeys(
    const QString &user, const QString &setName, const QByteArrayList &keys, const Log &log);

/// The text of authorized_keys with the set replaced. Other lines stay, and a key that one of them
/// already has is not added again. Pure.
QByteArray withKeySet(const QByteArray &file, const QString &setName, const QByteArrayList &keys);

/// A crypt(3) hash. `setting` is a scheme and a salt, such as "$6$rounds=4096$salt", or a whole
/// hash; empty: SHA-512 with a random salt.
Result<QByteArray> hashPassword(const QByteArray &password, const QByteArray &setting);

} // namespace qd::cloudconfig
