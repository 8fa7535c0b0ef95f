// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QJSValue>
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

    Q_INVOKABLE int
    startTimer(int milliseconds, bool repeats, bool keepsAlive, const QJSValue &run);
    Q_INVOKABLE void stopTimer(int id);
    /// A lowered script or REPL input starts. endMain() takes the returned ID.
    Q_INVOKABLE int beginMain();
    Q_INVOKABLE void endMain(int id, bool hasFailed, const QJSValue &value);

    Q_INVOKABLE static QByteArray encodeText(const QString &text, bool asLatin1);
    /// Keeps a byte order mark.
    Q_INVOKABLE static QString decodeText(const QByteArray &bytes, bool asLatin1);
    Q_INVOKABLE static bool isUtf8(const QByteArray &bytes) { return bytes.isValidUtf8(); }
    Q_INVOKABLE static QByteArray toBase64(const QByteArray &bytes) { return bytes.toBase64(); }
    Q_INVOKABLE static QByteArray fromBase64(const QByteArray &text);
    /// A URL's host in its canonical ASCII form; empty if it is invalid.
    Q_INVOKABLE static QString normalizeHost(const QString &host);
    Q_INVOKABLE static QByteArray randomBytes(int count);

protected:
    void timerEvent(QTimerEvent *event) override;

private:
    struct Timer {
        int id = 0; ///< for the script; Qt reuses its own IDs
        bool repeats = false;
        QJSValue run;
    };

    ScriptEngine &m_engine;
    QHash<int, Timer> m_timers; ///< by Qt's ID
    QHash<int, int> m_timerIds; ///< Qt's ID by the script's
    QSet<int> m_keepingAlive;
    int m_nextId = 1;
};

} // namespace qd::scripting
