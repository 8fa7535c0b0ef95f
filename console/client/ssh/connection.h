// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/channel.h"
#include "console/client/ssh/host_key.h"
#include "console/client/ssh/known_hosts.h"
#include "console/client/ssh/prompt.h"
#include "shared/base/single_shot_timer.h"

#include <QPointer>
#include <QSocketNotifier>
#include <QTimer>

struct ssh_session_struct;
struct ssh_event_struct;
struct ssh_callbacks_struct;

namespace qd::ssh {

class Authenticator;

/// A server, and how one comes in.
struct Target {
    QString host;
    quint16 port = 22;
    QString user;
    QString knownHosts;           ///< the file; empty: whatever key the server shows will do
    QString keyFile;              ///< the only key to offer; none: the agent's and identityFiles
    int timeoutMs = 10'000;       ///< until it is ready, but for the time that a person needs
    int descriptor = -1;          ///< of a stream that leads there already; it is taken over
    Prompter prompter;            ///< asks for passphrases
    bool asksForPassword = false; ///< if the server accepts no key

    // The remaining settings come from ssh_config(5).
    enum class NewHostKeys { Ask, Accept, Reject };
    NewHostKeys newHostKeys = NewHostKeys::Ask; ///< applied by the handler of hostKeyShown()
    QStringList extraKnownHosts;                ///< read, but never written
    QString hostKeyAlias;
    bool hashKnownHosts = false;
    QStringList identityFiles;
    QStringList certificateFiles; ///< none: KEY-cert.pub of each key file
    bool identitiesOnly = false;
    std::optional<QString> agentSocket; ///< default: SSH_AUTH_SOCK; empty: no agent
    QString proxyCommand;
    QString proxyJump; ///< set if proxyCommand stands for a ProxyJump of one hop
};

/// "~/x" is below the home of whoever runs this.
QString fullPath(const QString &text);

/// What a program at the far side is given.
struct Surroundings {
    QString terminal; ///< such as "xterm-256color"; empty: pipes
    TerminalSize size;
    bool lendsAgent = false; ///< it may use the keys of the agent here
};

/// The server's key has changed, or nobody has said that it is right.
inline const QString codeHostKey = QStringLiteral("ssh.host_key");

/// A connection to an SSH server. Its calls wait for nothing but the agent and, for a name, the
/// resolver. Whether the server is the right one, its owner finds out. Signals come
/// from the event loop, never from inside a call.
class Connection : public QObject {
    Q_OBJECT
public:
    explicit Connection(Target target, QObject *parent = nullptr);
    ~Connection() override;

    void open();
    /// The answer to hostKeyShown(): the key is right. It is written down; false: it could not be.
    bool trust();

    /// From ready() on. An empty command: a shell.
    std::unique_ptr<Channel> run(const QString &command, const Surroundings &around = {});
    /// A stream to a port that the server can reach.
    std::unique_ptr<Channel> reach(const QString &host, quint16 port);

Q_SIGNALS:
    /// Of a key that is not known. A new one waits for trust(); a changed one ends the connection.
    void hostKeyShown(const qd::ssh::HostKey &key);
    void ready();
    /// It did not come about, or was lost. code::denied: none of the keys will do; codeHostKey.
    void ended(const qd::Error &error);

private:
    enum class Step { Closed, Reaching, Asking, Proving, Unlocking, Ready, Over };
    void configure();
    void drive();
    bool reachServer();
    void judgeServer();
    void proveUser();
    void serve();
    void watch();
    void lose(const QString &code, const QString &why);
    void keep(Channel *channel);
    ssh_channel_struct *lendAgent();

    const Target m_target;
    ssh_session_struct *m_session;
    ssh_event_struct *m_event = nullptr;
    std::unique_ptr<ssh_callbacks_struct> m_callbacks;
    KnownKeys m_knownKeys;
    std::unique_ptr<Authenticator> m_authenticator;
    Step m_step = Step::Closed;
    bool m_lendsAgent = false;
    QList<QPointer<Channel>> m_channels;
    std::unique_ptr<QSocketNotifier> m_readable;
    std::unique_ptr<QSocketNotifier> m_writable;
    QTimer m_limit;
    /// A call for one channel may read what another one waits for.
    SingleShotTimer m_again{[this] { drive(); }};
};

} // namespace qd::ssh
