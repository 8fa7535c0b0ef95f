// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/ui/terminal/terminal_session.h"

namespace qd::terminal {

/// A tab of the Terminal workspace: a screen and the state of its connection.
class ShellTab : public qd::terminal::TerminalSession {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("opened by ShellList")
    Q_PROPERTY(Phase phase READ phase NOTIFY changed)
    Q_PROPERTY(QString name READ name CONSTANT)
    Q_PROPERTY(QString place READ place CONSTANT)
    Q_PROPERTY(QString title READ title NOTIFY changed)
    Q_PROPERTY(QString trouble READ trouble NOTIFY changed)
public:
    /// Asking: the user must confirm an SSH host key.
    enum Phase { Connecting, Asking, Open, Ended };
    Q_ENUM(Phase)

    explicit ShellTab(QString name);

    Phase phase() const { return m_phase; }
    QString name() const { return m_name; }
    /// Where the shell runs, such as "core@10.0.0.1".
    virtual QString place() const = 0;
    /// The title that the running program has set, or else the name.
    QString title() const;
    /// Why the shell has ended.
    QString trouble() const { return m_trouble; }

    /// Connects, or reconnects after the shell has ended.
    Q_INVOKABLE virtual void open() = 0;
    /// Shows output without a connection, for screenshots.
    void replay(const QByteArray &bytes);

Q_SIGNALS:
    void changed();

protected:
    void setPhase(Phase phase, const QString &trouble = {});
    void showOutput(const QByteArray &bytes);
    static QString exitMessage(int status);

private:
    const QString m_name;
    QString m_trouble;
    Phase m_phase = Connecting;
};

} // namespace qd::terminal
