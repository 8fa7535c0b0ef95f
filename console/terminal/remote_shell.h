// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/ssh/connection.h"
#include "terminal_session.h"

#include <memory>
#include <qqmlregistration.h>

namespace qd::terminal {

/// A shell on another machine, by SSH, and its screen. Nothing here waits: what comes is drawn when
/// it is there.
class RemoteShell : public qd::terminal::TerminalSession {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("opened by Shells")
    Q_PROPERTY(Phase phase READ phase NOTIFY changed)
    Q_PROPERTY(QString name READ name CONSTANT)
    Q_PROPERTY(QString place READ place CONSTANT)
    Q_PROPERTY(QString title READ title NOTIFY changed)
    Q_PROPERTY(QString trouble READ trouble NOTIFY changed)
    Q_PROPERTY(QString keyKind READ keyKind NOTIFY changed)
    Q_PROPERTY(QString fingerprint READ fingerprint NOTIFY changed)
    Q_PROPERTY(QString oldFingerprint READ oldFingerprint NOTIFY changed)
public:
    /// Asking: a person has to say whether the server's key is the right one.
    enum Phase { Connecting, Asking, Open, Ended };
    Q_ENUM(Phase)

    /// `name`: what the machine is called.
    RemoteShell(ssh::Target target, QString name, QObject *parent = nullptr);
    ~RemoteShell() override;

    Phase phase() const { return m_phase; }
    QString name() const { return m_name; }
    /// "core@10.0.0.1", with the port where it is not the usual one
    QString place() const;
    /// What the program that runs there calls itself; the machine's name until then.
    QString title() const;
    /// Why it has ended.
    QString trouble() const { return m_trouble; }
    QString keyKind() const { return m_key.algorithm; }
    QString fingerprint() const { return m_key.sha256; }
    /// The same in the form of older tools.
    QString oldFingerprint() const { return m_key.fingerprint; }

    /// Also once more, after its end.
    Q_INVOKABLE void open();
    /// The answer while it asks.
    Q_INVOKABLE void trust();
    Q_INVOKABLE void refuse();

    /// Shows what a shell would have said, without one: for pictures.
    void replay(const QByteArray &bytes);

Q_SIGNALS:
    void changed();

private:
    void begin();
    void take(const QByteArray &bytes);
    void end(const QString &why);
    QString sentenceOf(const Error &error) const;

    const ssh::Target m_target;
    const QString m_name;
    std::unique_ptr<ssh::Connection> m_connection;
    std::unique_ptr<ssh::Channel> m_channel; // goes before its connection
    ssh::HostKey m_key;
    QString m_trouble;
    Phase m_phase = Connecting;
};

} // namespace qd::terminal
