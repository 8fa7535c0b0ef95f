// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "cluster_state.h"
#include "console/models/common/collection_mirror.h"
#include "console/models/common/visible_model.h"
#include "console/models/overview/health_mirror.h"

namespace qd::models {

/// The Overview's lists, counts and map. An update costs time in proportion to the number of nodes,
/// however many workloads there are.
class OverviewModel : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool byMemory READ isByMemory WRITE setByMemory NOTIFY byMemoryChanged)
    /// The fields of a Finding each.
    Q_PROPERTY(QVariantList problems MEMBER m_problems NOTIFY problemsChanged)
    Q_PROPERTY(QVariantList operations MEMBER m_operations NOTIFY operationsChanged)
    /// `units` and `pods` (counts by Tone), `reachableVoters`, `readyNodes`, `silentNodes` (ready,
    /// but not responding), `errors`, `warnings`, `unknown` (the agent's checks that could not
    /// run), `loading`, and `unchecked` (why data is missing).
    Q_PROPERTY(QVariantMap summary MEMBER m_summary NOTIFY summaryChanged)
    /// For ClusterMap.
    Q_PROPERTY(QVariant map MEMBER m_map NOTIFY mapChanged)
public:
    /// With more units, the map shows counts instead.
    static constexpr int kMaxListedUnits = 2000;
    static constexpr int kMaxFindings = 100;

    using VisibleModel::VisibleModel;

    bool isByMemory() const { return m_byMemory; }
    void setByMemory(bool byMemory);

Q_SIGNALS:
    void byMemoryChanged();
    void problemsChanged();
    void operationsChanged();
    void summaryChanged();
    void mapChanged();

private:
    void follow(session::Client *client) override;
    void refresh() override;
    ClusterState collect() const;
    QVariantList problemRows(const ClusterState &state, const QList<Incident> &incidents);
    QVariantMap summarize(const ClusterState &state, const QList<Incident> &incidents) const;

    bool m_byMemory = true;
    QVariantList m_problems;
    QHash<QString, std::pair<Incident, QVariant>> m_knownRows; ///< by ID
    QVariant m_language;                                       ///< of those
    QVariantList m_operations;
    QVariantMap m_summary;
    QVariant m_map;
    std::unique_ptr<QObject> m_connections;
    HealthMirror m_health;
    CollectionMirror<NodeUsage> m_usage;
    CollectionMirror<PodGroup> m_pods;
    CollectionMirror<FleetTask> m_tasks;
    CollectionMirror<ObjectState> m_nodeStates;
    CollectionMirror<UpdateGroup> m_updateGroups;
    bool m_checksLocally = false; ///< only then are the next two subscribed
    CollectionMirror<NodeUpdate> m_nodeUpdates;
    CollectionMirror<AccessEntry> m_certificates;
};

} // namespace qd::models
