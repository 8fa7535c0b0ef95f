// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/ui/terminal/screen.h"

#include <QObject>
#include <qqmlregistration.h>

namespace qd::terminal {

/// The screen that a TerminalView shows, without a transport: a program's output goes to write(),
/// and the user's input comes from input().
class TerminalSession : public QObject {
    Q_OBJECT
    QML_ELEMENT
    /// A program is attached. Otherwise the cursor is hidden and input is discarded.
    Q_PROPERTY(bool live READ isLive WRITE setLive NOTIFY drawn)
    Q_PROPERTY(int columns READ columns NOTIFY resized)
    Q_PROPERTY(int rows READ rows NOTIFY resized)
public:
    using QObject::QObject;

    bool isLive() const { return m_live; }
    void setLive(bool live);
    int columns() const { return m_screen.size().columns; }
    int rows() const { return m_screen.size().rows; }
    const Screen &screen() const { return m_screen; }

    Q_INVOKABLE void write(const QByteArray &bytes);
    /// Undoes the modes that an interrupted program has left set.
    Q_INVOKABLE void resetModes();
    void resize(const Size &size);
    /// Applies a key press, click or paste to the screen, and emits the input that it produces.
    template <class Act>
    void act(const Act &what)
    {
        what(m_screen);
        sendInput();
    }

Q_SIGNALS:
    void input(const QByteArray &bytes);
    void resized();
    /// The screen's contents have changed.
    void drawn();

private:
    void sendInput();

    Screen m_screen;
    bool m_live = false;
};

} // namespace qd::terminal
