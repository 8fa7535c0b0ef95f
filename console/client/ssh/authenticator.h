// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/prompt.h"

#include <QStringList>
#include <deque>
#include <memory>

struct ssh_key_struct;
struct ssh_session_struct;

namespace qd::ssh {

struct Target;

/// A key file is unreadable, or its passphrase is missing or wrong.
inline const QString codePrivateKey = QStringLiteral("ssh.private_key");

/// Public key authentication on a non-blocking session. Offers the key files that need no prompt,
/// then the agent's keys, then the encrypted key files. A passphrase is requested only if the
/// server accepts the public key, or if that cannot be read without it. A password comes last.
class Authenticator : public QObject {
    Q_OBJECT
public:
    enum class Progress { WaitingForServer, WaitingForUser, Done };

    Authenticator(ssh_session_struct *session, const Target &target);

    /// Advances without blocking. Errors: code::denied, codePrivateKey, code::unreachable.
    Result<Progress> step();

Q_SIGNALS:
    /// The user has responded; call step() again.
    void resumed();

private:
    using Key = std::shared_ptr<ssh_key_struct>;
    struct Identity {
        QString file; ///< empty for the agent
        QByteArray text;
        Key privateKey; ///< null while it is encrypted
        Key publicKey;  ///< of an encrypted key, until the server has accepted it
        int prompts = 0;
        /// What remains to be offered: certificates of the key, and null for the key itself.
        std::deque<Key> certificates{nullptr};
    };

    static Result<Identity> load(const QString &file);
    static void addCertificates(Identity &identity, const QStringList &configured);
    int offer(Identity &identity);
    Result<Progress> stepWithPassword();
    void requestPassphrase();
    void unlock(const Result<QString> &passphrase);
    void skip(const QString &reason);
    Error rejection() const;

    ssh_session_struct *const m_session;
    const Prompter m_prompter;
    const QString m_account;
    bool m_asksForPassword;
    QByteArray m_password; ///< until the server has replied
    int m_passwordPrompts = 0;
    QStringList m_notes;               ///< why other methods could not be used
    std::deque<Identity> m_identities; ///< the first is being tried
    QStringList m_rejected;
    QStringList m_unusable; ///< why key files could not be used
    bool m_isPrompting = false;
    bool m_needsSecondMethod = false;
};

} // namespace qd::ssh
