// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/key_pair.h"

#include <QScopeGuard>
#include <libssh/libssh.h>

namespace qd::ssh {

Result<KeyPair> generateKeyPair(const QString &comment)
{
    ssh_key key = nullptr;
    char *privateText = nullptr;
    char *publicText = nullptr;
    const auto release = qScopeGuard([&] {
        ssh_string_free_char(publicText);
        ssh_string_free_char(privateText);
        ssh_key_free(key);
    });
    if (ssh_pki_generate(SSH_KEYTYPE_ED25519, 0, &key) != SSH_OK ||
        ssh_pki_export_privkey_base64(key, nullptr, nullptr, nullptr, &privateText) != SSH_OK ||
        ssh_pki_export_pubkey_base64(key, &publicText) != SSH_OK)
        return fail(code::internal, "Cannot generate an SSH key");
    return KeyPair{privateText, QStringLiteral("ssh-ed25519 %1 %2").arg(publicText, comment)};
}

} // namespace qd::ssh
