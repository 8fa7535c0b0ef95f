// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/shell_list.h"

#include "console/client/session/node_addresses.h"
#include "console/ui/terminal/node_shell.h"

namespace qd::terminal {

void ShellList::setClient(session::Client *client)
{
    closeAll();
    m_client = client;
}

QVariantList ShellList::tabs() const
{
    QVariantList tabs;
    for (const auto &shell : m_shells)
        tabs.append(QVariantMap{
            {QStringLiteral("title"), shell->title()},
            {QStringLiteral("place"), shell->place()},
            {QStringLiteral("ended"), shell->phase() == ShellTab::Ended}});
    return tabs;
}

void ShellList::setCurrentTab(int tab)
{
    if (tab < 0 || tab >= std::ssize(m_shells) || tab == m_currentTab)
        return;
    m_currentTab = tab;
    Q_EMIT changed();
}

ShellTab *ShellList::current() const
{
    return m_currentTab < 0 ? nullptr : m_shells[size_t(m_currentTab)].get();
}

std::optional<Node> ShellList::findNode(const QString &nameOrId) const
{
    std::optional<Node> found;
    session()->nodes()->forEach([&](const Node &node) {
        if (node.id == nameOrId || node.name == nameOrId)
            found = node;
    });
    return found;
}

void ShellList::openOnNode(const QString &node, const QString &unit)
{
    const std::optional<Node> found = findNode(node.isEmpty() ? session()->nodeName() : node);
    if (!found || m_client == nullptr) {
        Q_EMIT failed(tr("Cannot open a shell"), tr("Unknown node \"%1\".").arg(node));
        return;
    }
    add(std::make_unique<NodeShell>(*m_client, NodeShell::Target{found->id, found->name, unit}))
        ->open();
    Q_EMIT opened();
}

void ShellList::openSsh(const QString &host)
{
    const std::optional<Node> node = findNode(host.isEmpty() ? session()->nodeName() : host);
    const auto open = [this, node, host](const Result<session::AddressBook> &book) {
        const QString address = node ? node->address : host;
        addSsh(book ? session::reachableHost(*book, {address}) : address, node ? node->name : host)
            ->open();
        Q_EMIT opened();
    };
    if (node && m_client != nullptr)
        session::readAddressBook(*m_client).spawn(this, open);
    else
        open({});
}

ShellTab *ShellList::addSsh(const QString &address, const QString &name)
{
    return add(std::make_unique<RemoteShell>(m_ssh->target(address), name));
}

ShellTab *ShellList::add(std::unique_ptr<ShellTab> shell)
{
    connect(shell.get(), &ShellTab::changed, this, &ShellList::changed);
    m_shells.push_back(std::move(shell));
    m_currentTab = int(m_shells.size()) - 1;
    Q_EMIT changed();
    return current();
}

void ShellList::close(int tab)
{
    if (tab < 0 || tab >= std::ssize(m_shells))
        return;
    // Deleted later, because the views must release it first.
    ShellTab *shell = m_shells[size_t(tab)].release();
    m_shells.erase(m_shells.begin() + tab);
    if (auto *const onNode = qobject_cast<NodeShell *>(shell))
        onNode->hangUp();
    if (m_currentTab > tab || m_currentTab == std::ssize(m_shells))
        --m_currentTab;
    Q_EMIT changed();
    shell->deleteLater();
}

void ShellList::closeAll()
{
    while (!m_shells.empty())
        close(int(m_shells.size()) - 1);
}

} // namespace qd::terminal
