// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "script_runner.h"

#include <QPointer>
#include <QSet>
#include <QVariantMap>
#include <QtQml/qqmlregistration.h>

namespace qd::models {

/// The permission requests of a session's scripts, one at a time. A grant also covers later runs of
/// the same text, because each action and view of an extension is a run.
class ScriptPrompts : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by ScriptConsole")
    Q_PROPERTY(QVariantMap current READ current NOTIFY changed)
public:
    using QObject::QObject;

    void watch(ScriptRunner &runner);
    void forgetGrants() { m_granted.clear(); }
    /// {id, script, kind, subject}; empty if no script waits.
    QVariantMap current() const;
    /// Does nothing if that request has been withdrawn.
    Q_INVOKABLE void answer(int id, bool isGranted);

Q_SIGNALS:
    void changed();

private:
    struct Waiting {
        int id = 0;
        QPointer<ScriptRunner> runner;
        ScriptRunner::PermissionRequest request;
    };

    void withdraw(const QObject *runner);

    QList<Waiting> m_waiting;
    QSet<QStringList> m_granted;
    int m_nextId = 1;
};

} // namespace qd::models
