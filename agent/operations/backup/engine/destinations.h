// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/target_choice.h"

namespace qd::backup {

/// What the scheduler reads of a pod, without its node.
QJsonObject schedulingPartOf(const QJsonObject &pod);

/// Chooses the nodes of restored volumes. Pure; it is valid until the state changes.
///
/// A pod counts on the node that has its data even before it is scheduled there, so that volumes
/// which are restored one after another respect each other's pods.
class Destinations {
public:
    /// `savedPods` stand in for pods that no controller has created yet.
    Destinations(
        const kube::State &state, const QStringList &liveMachines,
        const QList<QJsonObject> &savedPods, volumes::TargetChoice choice);

    /// Of the Nodes on which the volume's pods fit: the one that has their other volumes, or else
    /// one with the name of its last node, or else the scheduler's choice.
    Result<kube::ObjectPtr> choose(const kube::Object &volume);

private:
    void addPod(QJsonObject json);

    const kube::State &m_state;
    volumes::TargetChoice m_choice;
    QStringList m_nodes;              ///< those that are up; first the one with the fewest volumes
    QMap<kube::Key, QString> m_homes; ///< by claim: the node that has its data and is up
    QMap<kube::Key, volumes::Objects> m_pods; ///< by claim
};

} // namespace qd::backup
