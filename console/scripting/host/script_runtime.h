// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/scripting/host/js_context.h"

#include <QHash>
#include <QObject>
#include <QSet>

namespace qd::scripting {

class ScriptEngine;

/// What the standard library needs from C++, as `__native`: timers, encodings and the state of a
/// top level that awaits. Lives in the script's thread.
class ScriptRuntime : public QObject {
    Q_OBJECT
public:
    explicit ScriptRuntime(ScriptEngine &engine)
        : m_engine(engine)
    {
    }

    bool isIdle() const { return m_keepingAlive.isEmpty(); }
    void cancelAll();

    Q_INVOKABLE int startTimer(int milliseconds, bool repeats, bool keepsAlive, const JsValue &run);
    Q_INVOKABLE void stopTimer(int id);
    /// A top level that may await starts. endMain() takes the returned ID.
    Q_INVOKABLE int beginMain();
    Q_INVOKABLE void endMain(int id, bool hasFailed, const JsValue &value);

    Q_INVOKABLE JsValue evaluate(const QString &code, const QString &fileName);
    /// The error, or undefined.
    Q_INVOKABLE JsValue syntaxError(const QString &code, const QString &fileName);
    /// bundleSource() or stripTypes() for the REPL.
    Q_INVOKABLE QString translate(const QString &text, bool bundles);
    Q_INVOKABLE static QString declarationPrefix(const QString &text);
    Q_INVOKABLE static bool hasKeyword(const QString &text, const QString &word);

    Q_INVOKABLE static QByteArray encodeText(const QString &text, bool asLatin1);
    /// Keeps a byte order mark.
    Q_INVOKABLE static QString decodeText(const QByteArray &bytes, bool asLatin1);
    Q_INVOKABLE static bool isUtf8(const QByteArray &bytes) { return bytes.isValidUtf8(); }
    /// A URL's host in its canonical ASCII form; empty if it is invalid.
    Q_INVOKABLE static QString normalizeHost(const QString &host);
    Q_INVOKABLE static QByteArray randomBytes(int count);

protected:
    void timerEvent(QTimerEvent *event) override;

private:
    struct Timer {
        int id = 0; ///< for the script; Qt reuses its own IDs
        bool repeats = false;
        JsValue run;
    };

    ScriptEngine &m_engine;
    QHash<int, Timer> m_timers; ///< by Qt's ID
    QHash<int, int> m_timerIds; ///< Qt's ID by the script's
    QSet<int> m_keepingAlive;
    int m_nextId = 1;
};

} // namespace qd::scripting
