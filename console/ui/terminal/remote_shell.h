// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/connection.h"
#include "shell_tab.h"

#include <memory>
#include <qqmlregistration.h>

namespace qd::terminal {

/// A shell on another machine, by SSH, and its screen. Nothing here waits: what comes is drawn when
/// it is there.
class RemoteShell : public qd::terminal::ShellTab {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("opened by ShellList")
    Q_PROPERTY(QString keyKind READ keyKind NOTIFY changed)
    Q_PROPERTY(QString fingerprint READ fingerprint NOTIFY changed)
    Q_PROPERTY(QString oldFingerprint READ oldFingerprint NOTIFY changed)
public:
    /// `name`: what the machine is called.
    RemoteShell(ssh::Target target, QString name);
    ~RemoteShell() override;

    /// "core@10.0.0.1", with the port where it is not the usual one
    QString place() const override;
    QString keyKind() const { return m_key.algorithm; }
    QString fingerprint() const { return m_key.sha256; }
    /// The same in the form of older tools.
    QString oldFingerprint() const { return m_key.fingerprint; }

    void open() override;
    /// The answer while it asks.
    Q_INVOKABLE void trust();
    Q_INVOKABLE void refuse();

private:
    void begin();
    void end(const QString &why);
    QString sentenceOf(const Error &error) const;

    const ssh::Target m_target;
    std::unique_ptr<ssh::Connection> m_connection;
    std::unique_ptr<ssh::Channel> m_channel; // goes before its connection
    ssh::HostKey m_key;
};

} // namespace qd::terminal
