// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/scripting/host/script_engine.h"

#include <QThread>
#include <QTimer>

namespace qd::scripting {

/// Runs one script against a client: the script's thread, and the watchdog over its turns. The
/// memory limit is the process's (memory_limit.h), which the script has for itself. Ends through
/// finished().
class ScriptHost : public QObject {
    Q_OBJECT
public:
    ScriptHost(session::Client &client, const ScriptLimits &limits, QObject *parent = nullptr);
    ~ScriptHost() override;

    void
    run(const QString &text, const QString &fileName, const QStringList &arguments,
        const ScriptOptions &options = {});

    /// For a REPL, after the first ready(). See ScriptEngine.
    void evaluate(const QString &input);
    void endInput();
    void interrupt();
    /// See ScriptEngine.
    void answerPermission(const QString &kind, const QString &subject, bool isGranted);

Q_SIGNALS:
    void output(const QString &line, qd::scripting::OutputKind kind);
    void ready();
    void finished(int status);
    void permissionWanted(const QString &kind, const QString &subject);

private:
    void watch();

    session::Client &m_client;
    ScriptLimits m_limits;
    Turn m_turn;
    QThread m_thread;
    QTimer m_watchdog;
    qint64 m_watchedTurn = 0; ///< start time of the turn that m_overdueChecks counts for
    int m_overdueChecks = 0;
    ScriptEngine *m_engine = nullptr; // owned by m_thread: deleted when it ends
};

} // namespace qd::scripting
