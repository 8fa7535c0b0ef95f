// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/terminal_session.h"

#include <utility>

namespace qd::terminal {

void TerminalSession::setLive(bool live)
{
    if (std::exchange(m_live, live) != live)
        Q_EMIT drawn();
}

void TerminalSession::write(const QByteArray &bytes)
{
    m_screen.write(bytes);
    sendInput();
    Q_EMIT drawn();
}

void TerminalSession::resetModes()
{
    if (m_screen.isWhole())
        write("\033[?1049l");
    // Scrolling region, colours, hidden cursor, application arrow keys, mouse, bracketed paste.
    write("\0337\033[r\0338\033[m\033[?25h\033[?1l\033[?1000l\033[?2004l");
}

void TerminalSession::resize(const Size &size)
{
    if (size == m_screen.size())
        return;
    m_screen.resize(size);
    Q_EMIT resized();
    Q_EMIT drawn();
}

void TerminalSession::sendInput()
{
    const QByteArray bytes = m_screen.takeOutput();
    if (!bytes.isEmpty() && m_live)
        Q_EMIT input(bytes);
}

} // namespace qd::terminal
