// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/shell_stream.h"
#include "console/ui/terminal/shell_tab.h"

namespace qd::terminal {

/// A shell on a node, or inside one of its units, over the control connection.
class NodeShell : public ShellTab {
    Q_OBJECT
public:
    struct Target {
        QString nodeId;
        QString nodeName;
        QString unit; ///< empty: the node itself
    };

    /// `client` must outlive the shell, or its hangUp().
    NodeShell(session::Client &client, Target target);

    QString place() const override;
    void open() override;
    void hangUp();

private:
    session::Client &m_client;
    const Target m_target;
    std::unique_ptr<session::ShellStream> m_stream;
};

} // namespace qd::terminal
