// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/connection.h"
#include "ssh_prompts.h"

namespace qd::terminal {

/// The window's SSH settings. They default to fleetctl's FLEETCTL_SSH_USERNAME,
/// FLEETCTL_SSH_KEY_FILE and FLEETCTL_KNOWN_HOSTS_FILE.
class Shells : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON
    Q_PROPERTY(QString user MEMBER m_user NOTIFY wayChanged)
    Q_PROPERTY(int port MEMBER m_port NOTIFY wayChanged)
    Q_PROPERTY(QString keyFile MEMBER m_keyFile NOTIFY wayChanged)
    Q_PROPERTY(qd::terminal::SshPrompts *prompts READ prompts CONSTANT)
public:
    explicit Shells(QObject *parent = nullptr);
    ~Shells() override;

    /// Shared by the shells and the jump host.
    SshPrompts *prompts() { return &m_prompts; }

    ssh::Target target(const QString &address);

Q_SIGNALS:
    void wayChanged();

private:
    SshPrompts m_prompts;
    QString m_user;
    int m_port = 22;
    QString m_keyFile;
    QString m_knownHosts;
};

} // namespace qd::terminal
