// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/shell_tab.h"

namespace qd::terminal {

ShellTab::ShellTab(QString name)
    : m_name(std::move(name))
{
}

QString ShellTab::title() const
{
    return screen().title().isEmpty() ? m_name : screen().title();
}

void ShellTab::setPhase(Phase phase, const QString &trouble)
{
    m_phase = phase;
    m_trouble = trouble;
    setLive(phase == Open);
    Q_EMIT changed();
}

void ShellTab::showOutput(const QByteArray &bytes)
{
    const QString before = screen().title();
    write(bytes);
    if (screen().title() != before)
        Q_EMIT changed();
}

void ShellTab::replay(const QByteArray &bytes)
{
    setPhase(Open);
    showOutput(bytes);
}

QString ShellTab::exitMessage(int status)
{
    return status == 0 ? tr("The shell has exited.")
                       : tr("The shell exited with status %1.").arg(status);
}

} // namespace qd::terminal
