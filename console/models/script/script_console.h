// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "script_output.h"

#include <functional>

Q_MOC_INCLUDE("console/models/script/script_documents.h")
Q_MOC_INCLUDE("console/models/script/script_extensions.h")
Q_MOC_INCLUDE("console/models/script/script_library.h")
Q_MOC_INCLUDE("console/models/script/script_prompts.h")
Q_MOC_INCLUDE("console/models/script/script_recorder.h")
Q_MOC_INCLUDE("console/models/script/script_repl.h")

namespace qd::models {

class ScriptDocuments;
class ScriptExtensions;
class ScriptLibrary;
class ScriptPrompts;
class ScriptRecorder;
class ScriptRepl;

/// Runs the editor's current document and holds its output. Owns a session's other script models.
class ScriptConsole : public qd::models::ScriptOutput {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(qd::models::ScriptLibrary *library READ library CONSTANT)
    Q_PROPERTY(qd::models::ScriptDocuments *documents READ documents CONSTANT)
    Q_PROPERTY(qd::models::ScriptRepl *repl READ repl CONSTANT)
    Q_PROPERTY(qd::models::ScriptExtensions *extensions READ extensions CONSTANT)
    Q_PROPERTY(qd::models::ScriptPrompts *prompts READ prompts CONSTANT)
    Q_PROPERTY(qd::models::ScriptRecorder *recorder READ recorder CONSTANT)
    Q_PROPERTY(QString text READ text WRITE setText NOTIFY textChanged)
    Q_PROPERTY(QString arguments MEMBER m_arguments NOTIFY optionsChanged)
    Q_PROPERTY(bool dryRun MEMBER m_dryRun NOTIFY optionsChanged)
    Q_PROPERTY(bool running READ isRunning NOTIFY runningChanged)
    Q_PROPERTY(bool ready READ isReady NOTIFY runnerChanged)
    Q_PROPERTY(int status READ status NOTIFY runningChanged)
    Q_PROPERTY(QVariantList marks READ marks NOTIFY marksChanged)
public:
    explicit ScriptConsole(QObject *parent = nullptr);

    void setRunner(std::unique_ptr<ScriptRunner> runner);
    /// A further runner for the same cluster, or null.
    std::unique_ptr<ScriptRunner> newRunner() const;
    void setReadOnlyCheck(std::function<bool()> check) { m_isReadOnly = std::move(check); }
    bool isReadOnly() const { return m_isReadOnly && m_isReadOnly(); }

    ScriptLibrary *library() const { return m_library; }
    ScriptDocuments *documents() const { return m_documents; }
    ScriptRepl *repl() const { return m_repl; }
    ScriptExtensions *extensions() const { return m_extensions; }
    ScriptPrompts *prompts() const { return m_prompts; }
    ScriptRecorder *recorder() const { return m_recorder; }

    QString text() const;
    void setText(const QString &text);
    bool isRunning() const { return m_running; }
    bool isReady() const { return bool(m_runner); }
    /// The exit status of the last run; -1 before the first.
    int status() const { return m_status; }
    /// The errors of the last run in the current text: {line, severity, message}.
    QVariantList marks() const { return m_marks; }
    /// The line of the current text that an error names ("name.js:4: ..."), or 0.
    int lineNamedIn(const QString &output) const;
    Q_INVOKABLE void run();
    Q_INVOKABLE void stop();

Q_SIGNALS:
    void textChanged();
    void optionsChanged();
    void runnerChanged();
    void runningChanged();
    void marksChanged();
    /// A script has called alert().
    void alerted(const QString &script, const QString &text);

private:
    void take(const QString &line, ScriptRunner::Kind kind);
    void finish(int status);
    void clearMarks();

    std::unique_ptr<ScriptRunner> m_runner;
    std::function<bool()> m_isReadOnly;
    ScriptLibrary *m_library;
    ScriptDocuments *m_documents;
    ScriptRepl *m_repl;
    ScriptExtensions *m_extensions;
    ScriptPrompts *m_prompts;
    ScriptRecorder *m_recorder;
    QString m_arguments;
    QString m_runName;
    QVariantList m_marks;
    bool m_dryRun = false;
    bool m_running = false;
    int m_status = -1;
};

} // namespace qd::models
