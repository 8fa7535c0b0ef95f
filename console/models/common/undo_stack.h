// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <deque>
#include <functional>
#include <qqmlregistration.h>

namespace qd::models {

/// The destructive actions that can be undone in the current connection, newest last.
class UndoStack : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("owned by the session")
    Q_PROPERTY(bool available READ available NOTIFY changed)
    Q_PROPERTY(QString label READ label NOTIFY changed)

public:
    static constexpr size_t kMaxSteps = 50;
    /// Reverses the action, reports the outcome to the user, and then calls `done` with whether the
    /// step is finished. An unfinished step (no quorum, for example) stays on the stack.
    using Undo = std::function<void(std::function<void(bool finished)> done)>;

    using QObject::QObject;

    bool available() const { return !m_steps.empty(); }
    /// What the newest step did, such as "Deleted /config/db".
    QString label() const { return m_steps.empty() ? QString() : m_steps.back().label; }

    void push(const QString &label, Undo undo);
    void clear();
    /// Undoes the step with this ID, or the newest one.
    Q_INVOKABLE void undo(int id = 0);

Q_SIGNALS:
    void changed();
    /// The shell shows `label` with an Undo button.
    void offered(int id, const QString &label);

private:
    struct Step {
        int id = 0;
        QString label;
        Undo undo;
    };

    std::deque<Step> m_steps;
    int m_lastId = 0;
    int m_generation = 0; ///< advanced by clear(), so that a late result restores no step
};

} // namespace qd::models
