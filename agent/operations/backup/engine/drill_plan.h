// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/backup/engine/records.h"
#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/model/usage.h"

/// The copy of an application that a drill starts. Pure.
///
/// The copy must not act outside itself. So it is built from lists of what is known to be harmless,
/// not of what is known to be harmful. agent/kube/policy and agent/kube/dns take its network away.
namespace qd::backup {

struct DrillVolume {
    QJsonObject json;                  ///< of the PersistentVolume, without its node
    std::optional<SavedVolume> source; ///< none: it starts empty
};

struct DrillPlan {
    QList<DrillVolume> volumes;
    std::vector<kube::ObjectPtr> objects; ///< for saved_objects::recreate()
    QStringList notes;
};

struct DrillInput {
    const kube::State &saved;
    const Manifest &manifest;
    QString name;    ///< Drill::name
    QString ns;      ///< of the copy
    QString volumes; ///< State::volumes
};

/// The workloads that run all the time or once, of "NAMESPACE" or "NAMESPACE/APPLICATION".
std::vector<kube::ObjectPtr> drillWorkloads(const kube::State &state, const QString &name);

/// What the live pods of those use, or request if that is more.
qint64 memoryOf(const kube::State &state, const QString &name, const QList<NodeUsage> &usage);
/// A copy has one of these, with the name of its namespace, so that it yields to every other pod.
kube::Kind priorityClassKind();

/// code::notFound if the backup lacks the application, or data that it should have.
Result<DrillPlan> planDrill(const DrillInput &input);
/// Keeps all pods of the copy on one node, whose agent is known to isolate them.
void pinDrill(DrillPlan &plan, const QString &node);

/// The state of each workload of a running copy, for deploy::judge().
QList<deploy::Observation> observeDrill(const kube::State &state, const QString &ns);

} // namespace qd::backup
