// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QProcessEnvironment>
#include <QString>

/// The passphrases that unlocked a key file in this process, so that each is asked for once.
/// For the main thread only.
namespace qd::ssh {

/// Empty if none is known.
QString cachedPassphrase(const QString &keyFile);
void cachePassphrase(const QString &keyFile, const QString &passphrase);

/// Passes the cache to a child process through an inherited pipe. The passphrases appear neither
/// in the child's arguments nor in its environment. Keep it only while the child is being started.
class PassphraseHandover {
public:
    PassphraseHandover();
    ~PassphraseHandover();
    Q_DISABLE_COPY_MOVE(PassphraseHandover)

    /// The environment for the child; it names the descriptor.
    QProcessEnvironment environment() const;

private:
    int m_readEnd = -1;
};

} // namespace qd::ssh
