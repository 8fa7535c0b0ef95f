// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "script_output.h"

namespace qd::models {

class ScriptConsole;

/// The window's REPL. Its process starts with the first input, and again when the session's
/// read-only mode or the dry-run option has changed.
class ScriptRepl : public qd::models::ScriptOutput {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by ScriptConsole")
    Q_PROPERTY(bool busy READ isBusy NOTIFY stateChanged)
    Q_PROPERTY(bool started READ isStarted NOTIFY stateChanged)
    Q_PROPERTY(QStringList history READ history NOTIFY historyChanged)
public:
    static constexpr qsizetype kMaxHistory = 200;
    static constexpr qsizetype kMaxHistoryEntry = 4096;
    static constexpr qsizetype kMaxHistoryBytes = 8 << 20;

    explicit ScriptRepl(ScriptConsole &console);

    bool isBusy() const { return m_busy; }
    bool isStarted() const { return bool(m_runner); }
    /// Oldest first. An input that starts with a space is not recorded.
    QStringList history() const { return m_history; }
    /// Loads the profile's history.
    void setProfile(const QString &profile);
    Q_INVOKABLE bool isComplete(const QString &input) const;
    /// False if the input was not accepted.
    Q_INVOKABLE bool submit(const QString &input, bool dryRun = false);
    /// Stops the running input and all subscriptions.
    Q_INVOKABLE void interrupt();
    /// Ends the process, and with it all declarations.
    Q_INVOKABLE void reset();
    /// Ends a process that may make changes if the session is now read-only.
    Q_INVOKABLE void enforceReadOnly();

Q_SIGNALS:
    void stateChanged();
    void historyChanged();

private:
    bool start(bool dryRun);
    void remember(const QString &input);
    void discardRunner(const QString &notice);

    ScriptConsole &m_console;
    std::unique_ptr<ScriptRunner> m_runner;
    QString m_firstInput; ///< waits for the process to start
    QString m_profile;
    QString m_historyFile; ///< empty if the history is not saved
    QStringList m_history;
    bool m_busy = false;
};

} // namespace qd::models
