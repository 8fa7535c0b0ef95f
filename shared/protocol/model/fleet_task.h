// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QList>
#include <QObject>
#include <QString>

namespace qd {

/// A unit that is to leave its machine for another one.
struct UnitMove {
    Q_GADGET
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(QString from MEMBER from)
    Q_PROPERTY(QString to MEMBER to)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(QString hash MEMBER hash)
    Q_PROPERTY(QString invocationId MEMBER invocationId)

public:
    /// Waiting: for its turn. Blocked: it can run nowhere else. Moving: it has left, and does not
    /// run on the other machine yet. Moved: it is there. Failed: it has left, and does not run.
    enum class State { Waiting, Blocked, Moving, Moved, Failed };
    Q_ENUM(State)

    QString unit;
    QString from; ///< machine ids
    QString to;   ///< empty: it is not settled where to, or it is nowhere
    State state = State::Waiting;
    QString reason;    ///< why it is to go, waits, is blocked, has failed
    QString hash = {}; ///< of a rollout: the text that it had before
    /// Of a rollout: the run with the new text that was first seen well on `to`.
    QString invocationId = {};

    bool operator==(const UnitMove &) const = default;
};

/// What an operator has asked of the machines that run units, and what lasts. It stands in the
/// store; the engine minds it. Collection `fleetTasks`, key `id`.
struct FleetTask {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(Kind kind MEMBER kind)
    Q_PROPERTY(Stage stage MEMBER stage)
    Q_PROPERTY(QDateTime since MEMBER since)
    Q_PROPERTY(QDateTime deadline MEMBER deadline)
    Q_PROPERTY(QDateTime ended MEMBER ended)
    Q_PROPERTY(qint32 atOnce MEMBER atOnce)
    Q_PROPERTY(QList<qd::UnitMove> moves MEMBER moves)
    Q_PROPERTY(QString hash MEMBER hash)
    Q_PROPERTY(qint32 pause MEMBER pause)
    Q_PROPERTY(QDateTime next MEMBER next)
    Q_PROPERTY(bool rollback MEMBER rollback)
    Q_PROPERTY(bool goesBack MEMBER goesBack)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(bool uncordoned MEMBER uncordoned)
    Q_PROPERTY(qint32 canary MEMBER canary)
    Q_PROPERTY(bool awaitsPromotion MEMBER awaitsPromotion)
    Q_PROPERTY(bool promoted MEMBER promoted)

public:
    /// Cordon: the machine takes no new units, what runs there stays. Drain: the same, and its
    /// units go elsewhere. Rebalance: the units of all machines are spread anew.
    /// Rollout: the instances of a template, or the copies of a global unit, get another text, and
    /// are restarted with it. Failover: a unit that fails where it is goes to other machines.
    enum class Kind { Cordon, Drain, Rebalance, Rollout, Failover };
    Q_ENUM(Kind)
    /// A cordon runs until it is cancelled. A machine stays cordoned when its drain has ended but
    /// by being cancelled. Stopped: a unit that was moved, or has
    /// another text, does not run.
    enum class Stage { Running, Done, DeadlinePassed, Stopped, Cancelled };
    Q_ENUM(Stage)

    /// The machine's; of a rebalance `kRebalance`, of a rollout the name of the template or the
    /// global unit, of a failover the unit's.
    QString id;
    Kind kind = Kind::Cordon;
    Stage stage = Stage::Running;
    QDateTime since;
    QDateTime deadline; ///< invalid: none
    QDateTime ended;
    qint32 atOnce = 1;       ///< so many units of one template may be on their way
    QList<UnitMove> moves;   ///< of a rollout: the instances, or copies; they stay where they are
    QString hash;            ///< of a rollout: the new text; of a failover: the one that fails
    qint32 pause = 0;        ///< seconds between two steps
    QDateTime next;          ///< when the pause is over
    bool rollback = true;    ///< a rollout goes back when one does not run with the new text
    bool goesBack = false;   ///< a rollout: those that have the new text get the earlier one again
    QString reason;          ///< why it goes back, cannot go on, or has begun by itself
    bool uncordoned = false; ///< a drain had ended when its node was uncordoned; `stage` says how
    qint32 canary = 0;       ///< a rollout updates only this many units until it is promoted
    bool awaitsPromotion = false; ///< the canaries are healthy; the stage is still Running
    bool promoted = false;

    /// A rollout that may not go beyond its canaries.
    bool isInCanaryPhase() const { return canary > 0 && !promoted; }
    /// The unit of a finished global rollout has the new version, so it needs a new rollout.
    bool canRollBack() const
    {
        const bool isRunning = stage == Stage::Running;
        return kind == Kind::Rollout && !goesBack &&
               (isRunning || (!isOfCopies() && !moves.isEmpty()));
    }
    /// It keeps new units away from a machine.
    bool isCordon() const { return kind == Kind::Cordon || kind == Kind::Drain; }
    /// Whether its node is still cordoned.
    bool cordonsNode() const { return isCordon() && stage != Stage::Cancelled && !uncordoned; }
    /// It gives a global unit another text, machine by machine. Else a rollout is of a template,
    /// which has nothing between the @ of its name and its type.
    bool isOfCopies() const
    {
        return kind == Kind::Rollout && id.lastIndexOf(u'.') != id.indexOf(u'@') + 1;
    }
    bool operator==(const FleetTask &) const = default;
};

/// How long each batch of a rollout must stay healthy by default.
inline constexpr qint64 kDefaultMinHealthySeconds = 5;

/// There is one of them at a time.
inline const QString kRebalance = QStringLiteral("rebalance");

} // namespace qd
