// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "remote_shell.h"
#include "ssh_prompts.h"

#include <QVariantList>
#include <vector>

namespace qd::terminal {

/// The window's shells on machines: a tab each. Who one is there is as fleetctl has it (its
/// FLEETCTL_SSH_USERNAME, FLEETCTL_SSH_KEY_FILE and FLEETCTL_KNOWN_HOSTS_FILE), until it is changed
/// here.
class Shells : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON
    Q_PROPERTY(QVariantList tabs READ tabs NOTIFY changed)
    Q_PROPERTY(int currentTab READ currentTab WRITE setCurrentTab NOTIFY changed)
    Q_PROPERTY(qd::terminal::RemoteShell *current READ current NOTIFY changed)
    Q_PROPERTY(QString user MEMBER m_user NOTIFY wayChanged)
    Q_PROPERTY(int port MEMBER m_port NOTIFY wayChanged)
    Q_PROPERTY(QString keyFile MEMBER m_keyFile NOTIFY wayChanged)
    Q_PROPERTY(qd::terminal::SshPrompts *prompts READ prompts CONSTANT)
public:
    explicit Shells(QObject *parent = nullptr);
    ~Shells() override;

    /// {title, place, ended} each.
    QVariantList tabs() const;
    int currentTab() const { return m_currentTab; }
    void setCurrentTab(int tab);
    /// Null when there is none.
    RemoteShell *current() const;
    /// Shared by the shells and the jump host.
    SshPrompts *prompts() { return &m_prompts; }

    /// One more, at this address, and it is the current one.
    Q_INVOKABLE void open(const QString &address, const QString &name);
    Q_INVOKABLE void close(int tab);
    Q_INVOKABLE void closeAll();
    /// A tab without a connection, for pictures.
    RemoteShell *add(const QString &address, const QString &name);

Q_SIGNALS:
    void changed();
    void wayChanged();
    /// Somebody wants to see a shell.
    void opened();

private:
    SshPrompts m_prompts;
    QString m_user;
    int m_port = 22;
    QString m_keyFile;
    QString m_knownHosts;
    std::vector<std::unique_ptr<RemoteShell>> m_shells;
    int m_currentTab = -1;
};

} // namespace qd::terminal
