// SPDX-License-Identifier: GPL-3.0-or-later
#include "shells.h"

namespace qd::terminal {

Shells::Shells(QObject *parent)
    : QObject(parent)
    , m_user(qEnvironmentVariable("FLEETCTL_SSH_USERNAME", QStringLiteral("core")))
    , m_keyFile(qEnvironmentVariable("FLEETCTL_SSH_KEY_FILE"))
    , m_knownHosts(qEnvironmentVariable(
          "FLEETCTL_KNOWN_HOSTS_FILE", QStringLiteral("~/.fleetctl/known_hosts")))
{
}

Shells::~Shells() = default;

ssh::Target Shells::target(const QString &address)
{
    ssh::Target target;
    target.host = address;
    target.port = quint16(m_port);
    target.user = m_user;
    target.prompter = m_prompts.prompter();
    target.keyFile = ssh::fullPath(m_keyFile);
    target.knownHosts = ssh::fullPath(m_knownHosts);
    return target;
}

} // namespace qd::terminal
