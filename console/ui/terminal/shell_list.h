// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/ui/terminal/remote_shell.h"
#include "console/ui/terminal/shells.h"

namespace qd::terminal {

/// The terminal tabs of one cluster. They close with its connection.
class ShellList : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::terminal::Shells *ssh MEMBER m_ssh REQUIRED)
    Q_PROPERTY(QVariantList tabs READ tabs NOTIFY changed)
    Q_PROPERTY(int currentTab READ currentTab WRITE setCurrentTab NOTIFY changed)
    Q_PROPERTY(qd::terminal::ShellTab *current READ current NOTIFY changed)
public:
    using FeatureModel::FeatureModel;

    /// {title, place, ended} for each tab.
    QVariantList tabs() const;
    int currentTab() const { return m_currentTab; }
    void setCurrentTab(int tab);
    /// Null if no tab is open.
    ShellTab *current() const;

    /// `node` is a node's name or machine ID. With a `unit`, the shell runs inside it.
    Q_INVOKABLE void openOnNode(const QString &node, const QString &unit);
    /// `host` is a node's name or machine ID, or any address.
    Q_INVOKABLE void openSsh(const QString &host);
    Q_INVOKABLE void close(int tab);
    Q_INVOKABLE void closeAll();
    /// Adds an SSH tab without connecting it.
    ShellTab *addSsh(const QString &address, const QString &name);

Q_SIGNALS:
    void changed();
    void opened();

private:
    void setClient(qd::session::Client *client) override;
    ShellTab *add(std::unique_ptr<ShellTab> shell);
    std::optional<Node> findNode(const QString &nameOrId) const;

    Shells *m_ssh = nullptr;
    session::Client *m_client = nullptr;
    std::vector<std::unique_ptr<ShellTab>> m_shells;
    int m_currentTab = -1;
};

} // namespace qd::terminal
