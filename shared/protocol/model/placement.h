// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QObject>
#include <QString>

namespace qd {

/// What a machine says to a unit that looks for a place. What else is there counts, the unit itself
/// does not.
struct MachineVerdict {
    Q_GADGET
    Q_PROPERTY(QString machineId MEMBER machineId)
    Q_PROPERTY(QString machineName MEMBER machineName)
    Q_PROPERTY(QString refusal MEMBER refusal)
    Q_PROPERTY(qint32 units MEMBER units)
    Q_PROPERTY(qint64 load MEMBER load)
    Q_PROPERTY(qint64 memory MEMBER memory)
    Q_PROPERTY(qint64 memoryFree MEMBER memoryFree)
    Q_PROPERTY(double cpu MEMBER cpu)
    Q_PROPERTY(double cpuFree MEMBER cpuFree)

public:
    QString machineId;
    QString machineName;
    QString refusal; ///< the rule that speaks against it, with its numbers; empty: it is able
    qint32 units = 0;
    qint64 load = 0;       ///< their weights together
    qint64 memory = 0;     ///< bytes that it has; 0: it has not said
    qint64 memoryFree = 0; ///< that no unit there has asked for
    double cpu = 0;        ///< cores
    double cpuFree = 0;

    bool operator==(const MachineVerdict &) const = default;
};

/// Why a unit is where it is, and where it would go if it were to be placed now.
struct Placement {
    Q_GADGET
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(QString machineId MEMBER machineId)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(QString bestId MEMBER bestId)
    Q_PROPERTY(QString sentence MEMBER sentence)
    Q_PROPERTY(qint32 able MEMBER able)
    Q_PROPERTY(qint32 refused MEMBER refused)
    Q_PROPERTY(QList<qd::MachineVerdict> machines MEMBER machines)

public:
    QString unit;
    QString machineId; ///< where it is; empty: nowhere, or a global unit
    QString reason;    ///< what was said when that was decided
    QString bestId;    ///< where it would go now; empty: nowhere, or a global unit
    QString sentence;  ///< why there
    qint32 able = 0;   ///< how many machines are
    qint32 refused = 0;
    /// The able ones, the best one first, then those that refuse, by id; of very many the first.
    QList<MachineVerdict> machines;

    bool operator==(const Placement &) const = default;
};

} // namespace qd
