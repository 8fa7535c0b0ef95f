// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "script_output.h"

#include <map>

namespace qd::models {

class ScriptConsole;

/// The library scripts that are enabled as extensions for one profile, and their log.
///
/// Each has a read-only process that evaluates its alert rules and sends its status (see
/// extensions.js). An action runs in a second process, so that it cannot delay the rules.
class ScriptExtensions : public qd::models::ScriptOutput {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by ScriptConsole")
    Q_PROPERTY(QString profile READ profile WRITE setProfile NOTIFY changed)
    Q_PROPERTY(QVariantList items READ items NOTIFY changed)
public:
    enum State { Starting, Running, NotResponding, Failed };
    Q_ENUM(State)
    static constexpr qsizetype kMaxRequestBytes = 100 << 10; ///< it is one command-line argument

    explicit ScriptExtensions(ScriptConsole &console);

    QString profile() const { return m_profile; }
    /// Starts the extensions that are enabled for it.
    void setProfile(const QString &profile);
    /// {key, state, problem, runningAction, actions, views, rules, alerts} each. Unless the state
    /// is Running, the rules and alerts are the last known ones.
    QVariantList items() const;
    void setSilenceLimit(int milliseconds) { m_silenceMs = milliseconds; }

    Q_INVOKABLE void setEnabled(const QString &key, bool enabled);
    Q_INVOKABLE void restart(const QString &key);
    /// `selection` is {workspace, keys}.
    Q_INVOKABLE void
    runAction(const QString &key, const QString &title, const QVariantMap &selection);
    Q_INVOKABLE void stopAction(const QString &key);

Q_SIGNALS:
    void changed();
    void alertChanged(const QVariantMap &alert, bool isFiring);
    /// An extension has crashed, stopped responding or reported an error.
    void broke(const QString &key, const QString &problem);
    void done(const QString &what);
    void failed(const QString &what, const QString &why);

private:
    struct Extension {
        QString key;
        QString text;
        State state = Starting;
        QString problem;
        QString reportedProblem;
        QVariantMap status;
        std::unique_ptr<ScriptRunner> monitor;
        std::unique_ptr<ScriptRunner> action;
        QString actionTitle;
        QString actionResult; ///< the first error, or else the last line
        bool actionFailed = false;
        QTimer silence;
        QTimer retry;
    };

    QString preferenceKey() const;
    Extension *find(const QString &key);
    void synchronize();
    void reloadChanged();
    void start(Extension &extension);
    void launch(ScriptRunner &runner, const Extension &, const QString &request, bool readOnly);
    void take(Extension &extension, const QString &line, ScriptRunner::Kind kind);
    void takeMessage(Extension &extension, const QString &json);
    void log(const Extension &extension, const QString &line, ScriptRunner::Kind kind);
    void report(Extension &extension, State state, const QString &problem);
    void finishAction(Extension &extension, int status);

    ScriptConsole &m_console;
    QString m_profile;
    bool m_hasProfile = false;
    int m_silenceMs = 40'000; ///< longer than a script's time limit, whose error says more
    std::map<QString, Extension> m_extensions;
};

} // namespace qd::models
