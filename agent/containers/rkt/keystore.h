// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/common.h"
#include "agent/containers/rkt/engine/openpgp.h"

/// The trusted keys below the system and the local configuration directory.
namespace qd::appc {

/// An empty `prefix` trusts the key for every name. Returns the key's file.
Result<QString> trustKey(const Settings &settings, const PublicKey &key, const QString &prefix);
bool isTrustedFor(const Settings &settings, const QString &fingerprint, const QString &imageName);
/// Fails if the signer's key is revoked in any key file, or if it or the signature has expired.
Result<void> checkSigner(const Settings &settings, const Signer &signer);
/// Checks a detached signature against all trusted keys, whatever their prefix. Writes a keyring
/// into `scratch`.
Result<Signer> verifySignature(
    const Settings &settings, const QString &file, const QString &signature,
    const QString &scratch);

} // namespace qd::appc
