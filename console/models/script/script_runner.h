// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QStringList>
#include <QTimer>
#include <memory>

namespace qd::models {

/// Runs one script at a time, outside the window's process.
class ScriptRunner : public QObject {
    Q_OBJECT
public:
    /// Trace: a stack frame. Message: JSON from an extension. Input: the echo of a REPL input.
    enum class Kind { Print, Alert, Error, Trace, Message, Input };
    Q_ENUM(Kind)

    struct Options {
        QStringList arguments;
        bool dryRun = false;
        bool readOnly = false;
        bool repl = false;
        QString modulePath; ///< runs this file as an ES module instead of the text
        QString extension;  ///< the JSON request for extensions.js
        QString directory;  ///< where imports start; empty: the working directory
    };

    struct PermissionRequest {
        QString script;
        QString digest; ///< of the script's text
        QString kind;   ///< net, read, write or env
        QString subject;
    };

    using QObject::QObject;
    ~ScriptRunner() override = default;
    /// Applies to the next start().
    void setOptions(const Options &options) { m_options = options; }
    const Options &options() const { return m_options; }
    /// `fileName` is the name of the text in error messages.
    virtual void start(const QString &text, const QString &fileName) = 0;
    virtual void stop() = 0;
    /// An idle runner for the same cluster; null if there can be only one.
    virtual std::unique_ptr<ScriptRunner> clone() const { return nullptr; }

    /// REPL: false if the input needs another line.
    virtual bool isComplete(const QString & /*input*/) const { return true; }
    /// REPL: call it once after each ready().
    virtual void evaluate(const QString & /*input*/) {}
    virtual void interrupt() {}
    virtual void answerPermission(const PermissionRequest & /*request*/, bool /*isGranted*/) {}

Q_SIGNALS:
    void output(const QString &line, qd::models::ScriptRunner::Kind kind);
    void ready();
    /// The script waits for answerPermission().
    void permissionWanted(const qd::models::ScriptRunner::PermissionRequest &request);
    /// 0 done, 1 failed, 3 cluster unreachable, 130 stopped by the user, 137 killed.
    void finished(int status);

private:
    Options m_options;
};

/// Stops a runner, and deletes it once its process has ended. It may be emitting a signal.
inline void retireRunner(std::unique_ptr<ScriptRunner> runner, QObject *owner)
{
    constexpr int kDeleteAfterMs = 3000;
    if (!runner)
        return;
    runner->disconnect(owner);
    runner->stop();
    runner->setParent(owner);
    ScriptRunner *const retired = runner.release();
    QTimer::singleShot(kDeleteAfterMs, retired, &QObject::deleteLater);
}

} // namespace qd::models
