// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_models.h"

#include "shared/protocol/model/placement.h"

namespace qd::models {

/// Why a unit is where it is, and what each machine says to it now. Asked for anew when the unit
/// has another place, or is to be another thing.
class UnitPlacement : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString unit READ unit WRITE setUnit NOTIFY changed)
    Q_PROPERTY(Phase phase READ phase NOTIFY changed)
    Q_PROPERTY(QString trouble READ trouble NOTIFY changed)
    Q_PROPERTY(QString verdict READ verdict NOTIFY changed)
    Q_PROPERTY(QString decided READ decided NOTIFY changed)
    Q_PROPERTY(bool scheduled READ isScheduled NOTIFY changed)
    Q_PROPERTY(QString counts READ counts NOTIFY changed)
    Q_PROPERTY(QVariantList machines READ machines NOTIFY changed)
public:
    enum Phase { Idle, Asking, Known, Failed };
    Q_ENUM(Phase)

    /// `units` must outlive it.
    explicit UnitPlacement(const UnitsModel &units, QObject *parent = nullptr);

    void setClient(session::Client *client);
    QString unit() const { return m_unit; }
    void setUnit(const QString &unit);
    Phase phase() const { return m_phase; }
    QString trouble() const { return m_trouble; }
    /// Where it would go if it were to be placed now, and why.
    QString verdict() const { return m_answer.sentence; }
    /// What was said when it got its place; empty when that is the verdict, too.
    QString decided() const;
    bool isScheduled() const { return !m_answer.machineId.isEmpty(); }
    /// "2 of 3 nodes are able to run it"
    QString counts() const;
    /// The able ones, best first, then those that refuse: name, says, note, tone,
    /// lit (the best one), tag ("here").
    QVariantList machines() const { return m_machines; }
    Q_INVOKABLE void ask();

Q_SIGNALS:
    void changed();

private:
    void take(const Result<Placement> &answer);
    void unitsChanged();

    const UnitsModel &m_units;
    session::Client *m_client = nullptr;
    QString m_unit;
    QString m_asked; ///< what the unit was when it was asked for
    int m_question = 0;
    Phase m_phase = Idle;
    QString m_trouble;
    Placement m_answer;
    QVariantList m_machines;
};

} // namespace qd::models
