// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/volumes/engine/replacement_plan.h"

/// A restore stores a Replacement, and the leader carries it out. All of this is for voters.
namespace qd::volumes {

/// In the error of a wait that has given up before the restore did.
inline const QString kRestoreContinues = QStringLiteral("The restore continues");

ReplacedVolume partFor(const kube::Object &volume, const kube::kinds::VolumeCopy &copy);
/// From this voter's copy of the store. code::keyNotFound if there is none.
Result<Replacement> findReplacement(const operations::Context &context, const QString &id);
/// Does nothing if the ID exists.
Task<> storeReplacement(operations::Context context, QString id, Replacement record);
/// Ends the stage Preparing. With an error, the replacement is abandoned.
Task<> endPreparation(operations::Context context, QString id, Result<void> outcome);
/// code::badInput if it was abandoned, and nothing has changed. After other errors, it continues.
Task<> awaitReplacement(operations::Context context, QString id, qint64 timeoutMs);

class Replacements {
public:
    explicit Replacements(const operations::Context &context);

private:
    void decide(operations::Step &step);
    Task<> carryOut(QString id, quint64 index, ReplacementPlan plan);
    Task<> perform(QString id, quint64 index, ReplacementPlan plan);
    Task<> write(QList<PlaceWrite> writes);
    Task<> sendToTrash(ReplacedVolume part);
    /// Empty if each copy exists.
    Task<QString> findMissingCopy(QList<ReplacedVolume> parts);

    operations::Context m_context;
    operations::Records<Replacement> m_records;
    QHash<QString, qint64> m_busyMs; ///< of the running records; see ReplacementInput::idleMs
    operations::Controller m_controller;
};

} // namespace qd::volumes
