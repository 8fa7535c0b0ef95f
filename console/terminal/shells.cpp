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

QVariantList Shells::tabs() const
{
    QVariantList out;
    for (const auto &shell : m_shells)
        out.append(QVariantMap{
            {QStringLiteral("title"), shell->title()},
            {QStringLiteral("place"), shell->place()},
            {QStringLiteral("ended"), shell->phase() == RemoteShell::Ended}});
    return out;
}

void Shells::setCurrentTab(int tab)
{
    if (tab < 0 || tab >= int(m_shells.size()) || tab == m_currentTab)
        return;
    m_currentTab = tab;
    Q_EMIT changed();
}

RemoteShell *Shells::current() const
{
    return m_currentTab < 0 ? nullptr : m_shells[size_t(m_currentTab)].get();
}

RemoteShell *Shells::add(const QString &address, const QString &name)
{
    ssh::Target target;
    target.host = address;
    target.port = quint16(m_port);
    target.user = m_user;
    target.prompter = m_prompts.prompter();
    target.keyFile = ssh::fullPath(m_keyFile);
    target.knownHosts = ssh::fullPath(m_knownHosts);
    m_shells.push_back(std::make_unique<RemoteShell>(target, name));
    RemoteShell *shell = m_shells.back().get();
    connect(shell, &RemoteShell::changed, this, &Shells::changed);
    m_currentTab = int(m_shells.size()) - 1;
    Q_EMIT changed();
    return shell;
}

void Shells::open(const QString &address, const QString &name)
{
    if (address.isEmpty())
        return;
    add(address, name)->open();
    Q_EMIT opened();
}

void Shells::close(int tab)
{
    if (tab < 0 || tab >= int(m_shells.size()))
        return;
    // It may be its own call that ends in this one, and the views have to let go of it first.
    RemoteShell *shell = m_shells[size_t(tab)].release();
    m_shells.erase(m_shells.begin() + tab);
    if (m_currentTab > tab || m_currentTab == int(m_shells.size()))
        --m_currentTab;
    Q_EMIT changed();
    shell->deleteLater();
}

void Shells::closeAll()
{
    while (!m_shells.empty())
        close(int(m_shells.size()) - 1);
}

} // namespace qd::terminal
