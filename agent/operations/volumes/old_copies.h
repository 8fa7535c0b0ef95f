// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/core/context.h"
#include "shared/protocol/api/method.h"

namespace qd::volumes {

/// Empty if the machine is not in the cluster.
QString nodeNameOfMachine(const kube::State &state, const QString &machineId);
/// "NODE:DIRECTORY" of a copy that has been set aside.
QString fencedLocation(const QString &volume, const kube::kinds::VolumeCopy &copy);
/// Calls the copy's node. True if it replies that the copy exists.
Task<bool> callAboutCopy(
    control::NodeLinks *links, const char *method, QString volume, kube::kinds::VolumeCopy copy,
    QByteArray description = {});

/// On the leader, puts the copies that moves and restores have left into the trash, has the
/// outdated ones set aside, and deletes the pods that still use those. A copy goes to the trash
/// only after the volume's node has confirmed that it has the current one.
class OldCopies {
public:
    explicit OldCopies(const operations::Context &context);

    /// Deletes a volume's fenced copies, and lists their locations. It works on any voter.
    Task<api::Items<QString>> prune(QString name);

private:
    using Copy = kube::kinds::VolumeCopy;
    using Fate = kube::kinds::OldCopy::Fate;

    using Copies = QList<std::pair<kube::ObjectPtr, kube::kinds::OldCopy>>;

    void decide(operations::Step &step);
    Task<> settleAll(Copies copies);
    Task<> settle(kube::ObjectPtr volume, kube::kinds::OldCopy old);
    Task<bool> hasCurrentCopy(kube::ObjectPtr volume);
    /// Empty if the copy has ceased to be redundant.
    Task<QString> lineageOf(kube::ObjectPtr volume, Copy copy);
    Task<> discard(kube::ObjectPtr volume, kube::kinds::OldCopy old);
    /// Without a fate, the copy is forgotten.
    Task<> setFate(kube::ObjectPtr volume, Copy copy, std::optional<Fate> fate);
    control::NodeLinks *links() const { return &m_context.agent.links; }

    operations::Context m_context;
    operations::Controller m_controller;
};

} // namespace qd::volumes
