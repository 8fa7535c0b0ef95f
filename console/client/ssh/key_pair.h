// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::ssh {

struct KeyPair {
    QString privateKey; ///< in OpenSSH's format, without a passphrase
    QString publicKey;  ///< a line of authorized_keys
};

Result<KeyPair> generateKeyPair(const QString &comment);

} // namespace qd::ssh
