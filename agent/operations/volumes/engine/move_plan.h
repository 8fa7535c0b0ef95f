// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/volumes/engine/target_choice.h"

/// What the leader does next about the volumes that have to move. ../README.md has the protocol.
namespace qd::volumes {

struct Drain {
    int atOnce = 1;
    bool isForced = false;
    bool copies = true; ///< false for a reboot

    bool operator==(const Drain &) const = default;
};

/// One run of rsync.
struct Transfer {
    QString volume;
    QString source; ///< machine ID
    kube::kinds::VolumeCopy target;
    bool isLast = false;
    QString sourceId = {}; ///< of the copy that is read

    QString key() const { return volume + u'/' + target.id + (isLast ? "/last" : "/first"); }
};

/// What this leader has seen of the transfers. The next one repeats them.
struct TransferLog {
    struct Failure {
        QString copyId;
        QString sourceId;
        QStringList nodes; ///< the targets that have failed; the latest is last
        QString message;
        qint64 delayMs = 0;
        qint64 retryAtMs = 0;
    };

    QSet<QString> done;               ///< by Transfer::key()
    QHash<QString, Failure> failures; ///< by volume

    void record(const Transfer &transfer, const Result<void> &outcome, qint64 nowMs);
    void keepOnly(const QSet<QString> &volumes);
};

struct MoveInput {
    QMap<QString, Drain> drains; ///< by the node's name
    TransferLog log;
    qint64 nowMs = 0; ///< monotonic
    QString newCopyId;
    TargetChoice::AddUnits addUnits;
    fleet::Policy policy = fleet::Policy::Spread;
    /// By machine ID: why the node cannot hold a replicated copy; empty if it can.
    QHash<QString, QString> checks = {};
};

struct PlaceWrite {
    kube::ObjectPtr volume;
    kube::kinds::VolumePlace place;

    /// Fails if the place has changed since `volume` was read.
    Result<void> applyTo(QJsonObject &current) const;
};

struct MovePlan {
    QList<PlaceWrite> writes; ///< in this order, and none after one that fails
    Objects evictions;
    QList<Transfer> transfers; ///< all that should be running
    QSet<QString> pending;     ///< the volumes that have yet to move
    QSet<QString> checks;      ///< the machines whose entry in MoveInput::checks is needed
};

MovePlan planMoves(const kube::State &state, const MoveInput &input);

} // namespace qd::volumes
