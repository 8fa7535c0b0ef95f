// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/scripting/host/script_engine.h"

#include <QHash>
#include <QSharedPointer>
#include <any>

namespace qd::scripting {

/// What the prelude calls `__host`. Lives in the script's thread; reaches the client in its own.
class ScriptBridge : public QObject {
    Q_OBJECT
public:
    ScriptBridge(ScriptEngine &engine, session::Client &client);
    ~ScriptBridge() override;

    bool isIdle() const { return m_callbacks.isEmpty() && m_holds <= 0; }
    /// Drops all subscriptions, streams, timers and pending callbacks.
    void cancelAll();

    Q_INVOKABLE void print(const QString &line);
    /// The declarations as JSON: {methods: {NAME: {isBound, isChange, streams, isWatch, fields}},
    /// collections: {NAME: fields}, applications: [{verb, isChange, mustExist}]}.
    Q_INVOKABLE QString methods() const;
    /// Throws if a field of a control method's request has the wrong type. It sends nothing.
    Q_INVOKABLE void checkRequest(const QString &method, const QString &params);
    Q_INVOKABLE bool isTerminal() const { return m_engine.m_options.isTerminal; }
    Q_INVOKABLE void alert(const QString &line);
    /// Sends JSON to the window.
    Q_INVOKABLE void post(const QString &message);
    Q_INVOKABLE QString extensionRequest() const { return m_engine.m_options.extension; }
    /// Blocks the script until the answer is there, with `isPatient` however long that takes;
    /// throws on an error.
    Q_INVOKABLE QString
    call(const QString &method, const QString &params, const QString &node, bool isPatient);
    /// Blocks until the rows of a live collection are there: {revision, items}.
    Q_INVOKABLE QString snapshot(const QString &collection, const QString &params);
    /// Answers later: done(error) or done(undefined, text).
    Q_INVOKABLE void
    begin(const QString &method, const QString &params, const QString &node, const JsValue &done);
    /// Makes blocking calls concurrent. In `attempt`, a call that would block starts its operation
    /// and throws "suspended". When the result arrives, `attempt` runs again from its start, and
    /// the calls so far return their recorded results. What it prints is not repeated.
    Q_INVOKABLE void runConcurrently(const JsValue &attempt);
    Q_INVOKABLE int
    subscribe(const QString &collection, const QString &params, const JsValue &onChange);
    Q_INVOKABLE void unsubscribe(int id);
    /// Each line of the stream goes to onLine.
    Q_INVOKABLE int stream(const QString &method, const QString &params, const JsValue &onLine);
    /// Calls done(error) or done() when that stream ends, instead of reporting its failure.
    Q_INVOKABLE void onStreamEnd(int id, const JsValue &done) { m_endings.insert(id, done); }
    /// Blocks until the stream ends; its lines.
    Q_INVOKABLE QStringList readStream(const QString &method, const QString &params);
    /// Blocks until the release is published, and returns its row.
    Q_INVOKABLE QString publishRelease(const QString &path, const QString &params);
    /// Blocks until the archive is imported, and returns the last progress line.
    Q_INVOKABLE QString importImage(const QString &path, const QString &name);
    /// A subtree as a file of JSON.
    Q_INVOKABLE QString exportStore(const QString &key, bool includesSecrets);
    /// What a file would change below `target` (empty: where it comes from), and, with `write`,
    /// what has been written: {steps: [{key, state, why}], written, failed: [{key, why}]}.
    Q_INVOKABLE QString importStore(const QString &file, const QString &target, bool write);
    /// The store's members start anew, one after the other: all, or those with these ids; with
    /// `run` false only the plan: [{nodeId, name, leads}].
    Q_INVOKABLE QString
    restartMembers(bool all, const QStringList &nodeIds, double seconds, bool run);
    /// How a node came up (session::startupJson), and what pulls a unit in there (tiesJson).
    Q_INVOKABLE QString startup(const QString &node);
    Q_INVOKABLE QString why(const QString &node, const QString &unit);
    /// What is wrong with a text as a unit's drop-in, or its whole file: {items: [UnitDiagnostic]}.
    Q_INVOKABLE QString
    checkEdit(const QString &node, const QString &unit, const QString &text, bool full);
    /// Blocks until an operation of workflows.h ends. A dry run only checks its request.
    Q_INVOKABLE QString workflow(const QString &name, const QString &params);
    Q_INVOKABLE void endStream(int id);
    Q_INVOKABLE void sleep(double milliseconds);
    /// Without blocking: calls `done` after that time.
    Q_INVOKABLE void delay(double milliseconds, const JsValue &done);
    Q_INVOKABLE void hold() { ++m_holds; }
    Q_INVOKABLE void release();
    Q_INVOKABLE void fail(const JsValue &error);
    Q_INVOKABLE void exit(int status);

private:
    struct Remote; // what lives in the client's thread for one subscription or stream
    struct Attempt {
        int id = 0; ///< of its function in m_callbacks
        QList<std::any> results;
        qsizetype used = 0;
    };
    Completion runAttempt(Attempt attempt);
    void startOperations();
    bool isRepeating() const { return m_attempt && m_attempt->used < m_attempt->results.size(); }
    template <class T>
    Result<T> suspend(const std::function<QFuture<Result<T>>()> &start);
    QFuture<Result<QStringList>>
    collectLines(QObject *owner, const QString &method, const QCborMap &params);
    static QCborMap parsed(const QString &params);
    /// Halts the script until `start`, run in the client's thread, has handed over its result.
    template <class T>
    Result<T> halt(const std::function<QFuture<Result<T>>()> &start);
    void deliver(int id, const QString &text);
    void streamEnded(int id, const Error &error);
    void raise(const Error &error) { m_engine.raise(error); }
    /// Throws if the script is read-only and the request is a change.
    bool refuseChange(const QString &method, const QCborMap &params = {});
    /// Throws if the request would lose something for good and lacks the field that gives consent.
    /// Removes that field.
    bool refuseLoss(const QString &method, QCborMap &params);
    void forget(int id);
    std::unique_ptr<session::ByteStream> opened(const QString &method, const QCborMap &params);
    int openStream(const QString &method, const QCborMap &params, const JsValue &onLine);

    ScriptEngine &m_engine;
    session::Client &m_client;
    QHash<int, JsValue> m_callbacks;
    QHash<int, JsValue> m_endings; ///< of streams
    QHash<int, QSharedPointer<Remote>> m_remotes;
    QSharedPointer<QObject> m_readings; ///< in the client's thread: owns streams and workflows
    Attempt *m_attempt = nullptr;       ///< while one runs
    QList<std::function<void()>> m_queuedOperations; ///< of suspended attempts
    int m_startedOperations = 0;
    int m_nextId = 1;
    int m_holds = 0;
};

/// CBOR as a script sees it: whole numbers beyond 2^53 as text, dates as milliseconds.
QString toScriptJson(const QCborMap &map);

} // namespace qd::scripting
