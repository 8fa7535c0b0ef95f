// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/collection_mirror.h"
#include "console/models/common/visible_model.h"
#include "shared/protocol/model/cluster_event.h"
#include "shared/protocol/model/object_state.h"
#include "shared/protocol/model/usage.h"
#include "shared/protocol/model/volume.h"

namespace qd::models {

/// The usage history of the cluster, a node or a workload, reloaded when a sample is due.
class UsageHistoryModel : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    /// "cluster", or as in api::UsageQuery.
    Q_PROPERTY(QString kind MEMBER m_kind NOTIFY scopeChanged)
    Q_PROPERTY(QString node MEMBER m_node NOTIFY scopeChanged)
    /// Several pods, separated by commas, are summed.
    Q_PROPERTY(QString name MEMBER m_name NOTIFY scopeChanged)
    Q_PROPERTY(int rangeSeconds MEMBER m_rangeSeconds NOTIFY scopeChanged)
    /// The fields of api::UsageHistory, with each series under its name. Empty while loading.
    Q_PROPERTY(QVariantMap history MEMBER m_history NOTIFY changed)
    /// Why the last request failed. `history` is then the last known one.
    Q_PROPERTY(QString error MEMBER m_error NOTIFY changed)
public:
    explicit UsageHistoryModel(QObject *parent = nullptr);

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;

    QString m_kind;
    QString m_node;
    QString m_name;
    int m_rangeSeconds = 3600;
    QVariantMap m_history;
    QString m_error;
    session::Client *m_client = nullptr;
    int m_request = 0;
    QTimer m_reloadTimer;
    QMetaObject::Connection m_reconnects;
    QMetaObject::Connection m_seeks;
};

/// Fills the usage columns of the session's nodes, and reboots nodes.
class NodesController : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
public:
    /// Queues a coordinated reboot.
    Q_INVOKABLE void reboot(const QString &nodeId);
    /// Turns a voter into a worker.
    Q_INVOKABLE void demote(const QString &nodeId);

private:
    void follow(session::Client *client) override;
    void refresh() override;

    CollectionMirror<ObjectState> m_states;
    CollectionMirror<NodeUsage> m_usage;
    CollectionMirror<PodGroup> m_groups;
};

/// The pods of one node.
class NodePods : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(QString node MEMBER m_node NOTIFY scopeChanged)
    /// {name, state, tone} each, the most urgent first.
    Q_PROPERTY(QVariantList pods MEMBER m_pods NOTIFY changed)
    Q_PROPERTY(int total MEMBER m_total NOTIFY changed)

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;

    QString m_node;
    QVariantList m_pods;
    int m_total = 0;
    CollectionMirror<PodGroup> m_groups;
    QMetaObject::Connection m_staleness;
};

/// The number of failing pods in the cluster, for badges; -1 while it is unknown.
class FailingPods : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(int count MEMBER m_count NOTIFY changed)

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;

    int m_count = 0;
    CollectionMirror<PodGroup> m_groups;
};

/// The newest rows of the collection `events`.
class RecentEvents : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    /// The only kind to include; empty for all.
    Q_PROPERTY(QString kind MEMBER m_kind NOTIFY scopeChanged)
    /// The fields of ClusterEvent, `tone`, and `link` (kind, key and node), newest first.
    Q_PROPERTY(QVariantList rows MEMBER m_rows NOTIFY changed)
    Q_PROPERTY(QString error MEMBER m_error NOTIFY changed)
public:
    static constexpr qsizetype kMaxEvents = 100;

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;
    void take(const QList<QCborMap> &rows, const QStringList &removed);

    QString m_kind;
    QVariantList m_rows;
    QString m_error;
    CollectionMirror<LocalVolume> m_volumes;
    QList<ClusterEvent> m_events;
    std::unique_ptr<session::Subscription> m_source;
};

} // namespace qd::models
