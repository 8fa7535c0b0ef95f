// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/connection.h"

#include <QAbstractSocket>
#include <QDeadlineTimer>
#include <QPointer>
#include <functional>
#include <memory>

namespace qd::ssh {

/// Forwards TCP connections through an SSH server, as `ssh -W` does, and logs in again when the
/// session is lost. The local end is a socket pair, so no other process can use the tunnel.
/// Callbacks come from the event loop and are dropped if their context is destroyed.
class JumpHost : public QObject {
    Q_OBJECT
public:
    using Done = std::function<void(const Result<void> &)>;

    explicit JumpHost(Target target);
    /// A session for run(), whose messages call the server a machine. `via` may be null.
    JumpHost(Target target, std::shared_ptr<JumpHost> via);
    ~JumpHost() override;

    /// Opens the session unless it is open.
    void logIn(QObject *context, const Done &done);
    /// Connects `socket`, which is also the context, to a port that the server can reach.
    void forward(const QString &host, quint16 port, QAbstractSocket *socket, const Done &done);
    /// Starts a command on the server. Null unless the session is open.
    std::unique_ptr<Channel> run(const QString &command);

private:
    struct Waiter {
        QPointer<QObject> context;
        Done done;
    };

    void connectSocket();
    void startSession(int descriptor);
    void checkHostKey(const HostKey &key);
    void openChannel(const QString &host, quint16 port, QAbstractSocket *socket, const Done &done);
    Error explain(const Error &error) const;
    void closeSession(const Error &error);
    void notifyWaiters(const Result<void> &result);
    QString name() const;
    QString title() const { return (m_isMachine ? "the machine " : "the jump host ") + name(); }

    const Target m_target;
    const bool m_isMachine = false;
    const std::shared_ptr<JumpHost> m_via;
    /// Parent of the session and its channels. Null while there is neither a session nor a login.
    std::unique_ptr<QObject> m_scope;
    Connection *m_connection = nullptr;
    bool m_isReady = false;
    QList<Waiter> m_waiters;
    /// A refused login is not repeated at once: that would prompt again, or get the client banned.
    Error m_refusal;
    QDeadlineTimer m_refusalExpiry;
};

} // namespace qd::ssh
