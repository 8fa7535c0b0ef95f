// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "task_words.h"

namespace qd::models {

/// A task before it is begun: what it would do as things stand, and then the word to do it.
class TaskPlan : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString kind READ kind NOTIFY changed)
    Q_PROPERTY(bool ofCopies READ isOfCopies NOTIFY changed)
    Q_PROPERTY(Phase phase READ phase NOTIFY changed)
    Q_PROPERTY(QString trouble READ trouble NOTIFY changed)
    Q_PROPERTY(QString title READ title NOTIFY changed)
    Q_PROPERTY(QString summary READ summary NOTIFY changed)
    Q_PROPERTY(int count READ count NOTIFY changed)
    /// What beginning it would lose; the user consents by beginning it.
    Q_PROPERTY(QStringList losses READ losses NOTIFY changed)
    /// A list. As a QVariant, QML copies it once, and does not call moves() for each element.
    Q_PROPERTY(QVariant moves READ moves NOTIFY changed)
public:
    enum Phase { Idle, Asking, Known, Failed, Beginning };
    Q_ENUM(Phase)

    /// `nodes` must outlive it.
    explicit TaskPlan(const NodesModel &nodes, QObject *parent = nullptr);

    void setClient(session::Client *client);
    /// drain, rollout or rebalance
    QString kind() const;
    /// A rollout of a global unit.
    bool isOfCopies() const { return m_plan.isOfCopies(); }
    Phase phase() const { return m_phase; }
    /// Why there is no plan, or why it has not begun.
    QString trouble() const { return m_trouble; }
    QString title() const { return titleOf(m_plan, m_nodes); }
    /// "3 units would move, 1 can run nowhere else"
    QString summary() const;
    int count() const { return int(m_plan.moves.size()); }
    QVariantList moves() const;
    QStringList losses() const { return m_losses; }

    /// `kind` as above; `id` is a machine's, a template's or a global unit's name, or empty; `text`
    /// is what the global unit is to get.
    Q_INVOKABLE void ask(const QString &kind, const QString &id, const QString &text);
    /// `deadlineS` counts for a drain, `pauseS` and `canary` for a rollout, `atOnce` for both.
    Q_INVOKABLE void begin(int deadlineS, int atOnce, int pauseS, int canary = 0);

Q_SIGNALS:
    void changed();
    void begun(const QString &id);

private:
    void setPhase(Phase phase, const QString &trouble = {});
    void take(const Result<FleetTask> &plan);

    const NodesModel &m_nodes;
    session::Client *m_client = nullptr;
    FleetTask m_plan;
    QStringList m_losses;
    QString m_text;
    Phase m_phase = Idle;
    QString m_trouble;
    int m_question = 0;
};

} // namespace qd::models
