// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"

#include <QJSEngine>
#include <QJSValue>
#include <QObject>
#include <QSemaphore>
#include <atomic>
#include <memory>
#include <mutex>

/// The script host's engine: one script, one QJSEngine, in a thread of its own, so that calls look
/// synchronous and block the script alone (architecture.md 5; anchors-console.md 2.3).
namespace qd::scripting {

/// Trace: one stack frame of the preceding Error. Message: JSON from an extension to the window.
enum class OutputKind { Print, Alert, Error, Trace, Message };

enum class ScriptMode {
    Script,
    Module, ///< loaded from its file, so that relative imports resolve
    Repl,   ///< inputs arrive through evaluate()
};

struct ScriptOptions {
    ScriptMode mode = ScriptMode::Script;
    bool dryRun = false;   ///< print changes instead of sending them
    bool readOnly = false; ///< refuse changes
    QString extension;     ///< the JSON request for extensions.js; empty outside the window
};

/// What the script's thread and the host's share.
struct Turn {
    static constexpr int kLinesAhead = 1000;
    /// Set while the script's own code runs, for the watchdog; 0: waiting for the cluster, or idle.
    std::atomic<qint64> startedMs{0};
    /// For lines that the host has not written yet: a script that prints faster waits.
    QSemaphore room{kLinesAhead};
};

class ScriptBridge;

/// Lives in the script's thread. Made there, run once, destroyed there.
class ScriptEngine : public QObject {
    Q_OBJECT
public:
    /// `client` lives in another thread, whose event loop runs.
    ScriptEngine(
        session::Client &client, Turn &turn, const QStringList &arguments,
        const ScriptOptions &options);
    ~ScriptEngine() override;

    /// Runs the text. The script has ended when finished() comes: at the end of its text, or, while
    /// it has subscriptions, streams or tasks, when the last of them is gone.
    void run(const QString &text, const QString &fileName);
    /// REPL: evaluates one input, prints its result and emits ready().
    void evaluate(const QString &input);
    /// REPL: no input follows. The session ends like a script, once nothing is pending.
    void endInput();
    /// From any thread: stops what is running now. A REPL drops its subscriptions and continues.
    void interrupt(const QString &reason);

Q_SIGNALS:
    void output(const QString &line, qd::scripting::OutputKind kind);
    void ready();
    void finished(int status);

private:
    friend class ScriptBridge;
    bool loadPrelude(const QStringList &arguments);
    /// One entry into the script's code: measures the turn and reports what it throws.
    void enter(const std::function<QJSValue(QStringList *stack)> &code);
    void report(const QJSValue &error, const QStringList &stack);
    bool isInterrupted();
    void reportInterrupt();
    void resume();
    QJSValue importModule(QStringList *stack);
    QJSValue callRepl(const QString &function, const QJSValueList &arguments = {});
    void say(const QString &line, OutputKind kind);
    QString shownFile(QString file) const;
    bool isIdle() const;
    void endWhenIdle();
    void settlePromises();
    void beginReaction();
    void endReactions();
    void finish(int status);

    QJSEngine m_engine;
    Turn &m_turn;
    std::unique_ptr<ScriptBridge> m_bridge;
    ScriptOptions m_options;
    QString m_fileName;
    std::mutex m_interruptMutex; ///< keeps the reason, the flag and the engine's own flag in step
    QString m_interruptReason;
    std::atomic<bool> m_interrupted{false};
    int m_depth = 0;
    int m_status = 0;
    int m_reactionRounds = 0; ///< event loop rounds until the current promise chain counts as ended
    bool m_settling = false;
    bool m_started = false;
    bool m_finished = false;
};

} // namespace qd::scripting
