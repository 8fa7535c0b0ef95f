// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/health/problems.h"
#include "shared/protocol/model/incident.h"
#include "shared/protocol/model/planned_work.h"

#include <QHash>

/// Groups problems by their cause. Pure.
///
/// Every problem is in exactly one incident, which has the worst severity of its problems. A
/// problem joins another's incident only if a fact links them; coinciding in time is not enough.
namespace qd::health {

using Incidents = QList<Incident>;

/// What is known about one problem beyond its row.
struct Evidence {
    /// Why a workload's pods are not ready, from the least to the most specific.
    enum class Fault { None, Unschedulable, DiskPressure, Crash, Memory, Image };

    QString application;
    QString service = {}; ///< the workload's name; empty for a problem of anything else
    Fault fault = Fault::None;
    QString detail = {}; ///< the image or the memory limit
    QString message = {};
    QStringList nodes = {}; ///< machine IDs of its unready pods and of their volumes
    QDateTime created = {};
    QDateTime since = {};
    bool followsUpdate = false; ///< the failing pods are those of a recent change
    QString manifest = {}; ///< "RESOURCE/NAMESPACE/NAME", if the application has no source to edit
    bool cannotStart = false; ///< a container has met an error that is none of the faults
};

struct VolumeFacts {
    QString name;
    QString claim;
    QString application; ///< empty: no pod uses it
    QString node;        ///< machine IDs
    QString replicaNode = {};
    bool isOnlyCopy = true;
    QDateTime backedUp = {}; ///< invalid: never
    bool isReplicated = false;
    qint64 usedBytes = -1; ///< -1: unknown
};

/// Any part may be missing; fewer problems are grouped then.
struct IncidentFacts {
    QDateTime now;
    QHash<QString, Evidence> evidence = {};  ///< by problem ID
    QHash<QString, QString> previous = {};   ///< each problem's incident in the last evaluation
    QHash<QString, QString> nodeNames = {};  ///< by machine ID
    QHash<QString, QDateTime> starting = {}; ///< the agents that have just started, likewise
    QStringList workers = {};
    QList<VolumeFacts> volumes = {};
    QString backupTarget = {};
    QHash<QString, PlannedWork> covered = {}; ///< by problem ID; see maintenance.h
    /// The problems that leave an application, a service or a unit Down, with the lost sites.
    QHash<QString, QStringList> outages = {};
    QStringList cordoned = {}; ///< machine IDs of the nodes that are up, and cordoned
};

/// Ranked.
Incidents incidentsOf(const Problems &problems, const IncidentFacts &facts);
/// A lost quorum first, then by what visitors lose, by severity, and in the order of the rules.
/// Planned work comes last.
Incidents rankedIncidents(Incidents incidents);
/// Without planned work.
int countOf(const Incidents &incidents, Incident::Severity severity);

} // namespace qd::health
