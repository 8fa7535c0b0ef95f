// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "console/scripting/handover.h"
#include "console/scripting/permissions.h"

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
    QString directory;     ///< where imports start; empty: the directory in the script's name
    Permissions permissions;
    bool prompts = false; ///< emit permissionWanted() instead of denying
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
class ScriptRuntime;
class ScriptSystem;
struct Source;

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
    /// From any thread: the response to permissionWanted(). One to an earlier prompt is ignored.
    void answerPermission(const QString &kind, const QString &subject, bool isGranted);

Q_SIGNALS:
    void output(const QString &line, qd::scripting::OutputKind kind);
    void ready();
    void finished(int status);
    /// The script is blocked until answerPermission(). `kind` is the name of a PermissionKind.
    void permissionWanted(const QString &kind, const QString &subject);

private:
    friend class ScriptBridge;
    friend class ScriptRuntime;
    friend class ScriptSystem;
    bool loadPrelude(const QStringList &arguments);
    /// One entry into the script's code: measures the turn and reports what it throws.
    void enter(const std::function<QJSValue(QStringList *stack)> &code);
    /// Calls a function of the script from the event loop.
    void callBack(const QJSValue &function, const QJSValueList &arguments);
    /// Returns false, and has run nothing, if the module needs lowering.
    bool runModule();
    void runBundle(const Result<QString> &bundle);
    void endMain(bool hasFailed, const QJSValue &value);
    void finishInput();
    QJSValue callRuntime(const QString &function, const QJSValueList &arguments);
    /// Nothing if the script is interrupted first.
    std::optional<bool> askPermission(const QString &kind, const QString &subject);
    /// An Error with the message for a person and, as `code`, the one for programs.
    QJSValue errorObject(const Error &error);
    void raise(const Error &error);
    void checkIdleLater();
    bool hasPendingWork() const;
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
    std::unique_ptr<ScriptRuntime> m_runtime;
    std::unique_ptr<ScriptSystem> m_system;
    ScriptOptions m_options;
    QString m_fileName;
    std::mutex m_interruptMutex; ///< keeps the reason, the flag and the engine's own flag in step
    QString m_interruptReason;
    QStringList m_question; ///< kind and subject; m_interruptMutex guards it and m_answer
    std::shared_ptr<Handover<bool>> m_answer;
    std::atomic<bool> m_interrupted{false};
    int m_depth = 0;
    int m_status = 0;
    int m_reactionRounds = 0; ///< event loop rounds until the current promise chain counts as ended
    int m_awaitedMain = 0;    ///< the ID of a lowered top level that has not ended
    bool m_hasInput = false;  ///< REPL: an input has not been answered with ready()
    bool m_isLowered = false;
    bool m_settling = false;
    bool m_started = false;
    bool m_finished = false;
};

} // namespace qd::scripting
