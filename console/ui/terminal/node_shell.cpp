// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/node_shell.h"

namespace qd::terminal {

NodeShell::NodeShell(session::Client &client, Target target)
    : ShellTab(target.unit.isEmpty() ? target.nodeName : target.unit)
    , m_client(client)
    , m_target(std::move(target))
{
    connect(this, &NodeShell::input, this, [this](const QByteArray &bytes) {
        if (m_stream)
            m_stream->write(bytes);
    });
    connect(this, &NodeShell::resized, this, [this] {
        if (m_stream)
            m_stream->resize(columns(), rows());
    });
}

QString NodeShell::place() const
{
    return m_target.unit.isEmpty() ? m_target.nodeName
                                   : tr("%1 on %2").arg(m_target.unit, m_target.nodeName);
}

void NodeShell::open()
{
    using session::ShellStream;
    setPhase(Connecting);
    resetModes();
    const api::NodeShell request{.unit = m_target.unit, .columns = columns(), .rows = rows()};
    m_stream = std::make_unique<ShellStream>(m_client, m_target.nodeId, request);
    connect(m_stream.get(), &ShellStream::started, this, [this] { setPhase(Open); });
    connect(m_stream.get(), &ShellStream::output, this, &NodeShell::showOutput);
    connect(m_stream.get(), &ShellStream::finished, this, [this](const Result<int> &status) {
        if (status)
            setPhase(Ended, exitMessage(*status));
        else
            setPhase(Ended, status.error().text());
        hangUp();
    });
}

void NodeShell::hangUp()
{
    m_stream.reset();
}

} // namespace qd::terminal
