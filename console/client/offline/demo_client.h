// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "canned_client.h"
#include "demo_data.h"
#include "demo_journal.h"
#include "demo_node_units.h"
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/quorum_status.h"

#include <QJsonObject>
#include <QSet>
#include <QTimer>
#include <optional>

namespace qd::demo {

class DemoStream;

/// Adds state to the canned data, for the features whose tests and screenshots need mutations: rows
/// change when a method acts on them, and the connection drops on demand.
class DemoClient : public CannedClient {
    Q_OBJECT
public:
    /// `kind` as in DemoData, or "loading" (never answers), "failing" (refuses everything),
    /// "lost" (normal, then the connection is lost).
    explicit DemoClient(const QString &kind, QObject *parent = nullptr);

    std::unique_ptr<session::ByteStream> open(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;

    void loseConnection(const QString &why);
    /// One second of the cluster's life: the log grows, a follower catches up.
    void tick(int second);
    /// The members as they are in data() now.
    void publishRaft();
    void setQuorum(const QuorumStatus &status);
    void setUnit(const Unit &unit);
    void removeUnit(const QString &name);
    /// One step of a drain, a rollout or the rebalance that has begun: who was on the way is there,
    /// and the next one leaves.
    void workOn(const QString &taskId);
    void setNode(const Node &node);
    /// A unit of the nodes' engines; each node of a demo has the same.
    void setNodeUnit(const NodeUnit &unit);
    DemoEngine &engine() { return m_engine; }
    /// So many samples of what units use, for those who watch.
    void measure(int seconds);
    int secondsMeasured() const { return m_second; }
    /// A key is written, or is gone; whoever watches the store hears of it.
    void setKey(const QString &key, const QByteArray &value, qint64 ttl = 0);
    void removeKey(const QString &key);
    /// Another line in a unit's journal, for those who follow it.
    void log(const JournalLine &line);
    DemoData &data() { return m_data; }
    /// By the nodes' ids.
    QMap<QString, DemoJournal> &journals();

private:
    friend class DemoStream;
    Result<QCborMap>
    answer(const QString &method, const QCborMap &params, const QString &nodeId) override;
    Result<QList<QCborMap>> rows(const QString &collection, const QCborMap &params) const override;
    QList<QCborMap> healthRows() const;
    void publishHealth();
    Result<QCborMap>
    tellOfJournal(const QString &method, const QCborMap &params, const QString &nodeId);
    void tellJournal(DemoStream &stream);
    Result<QCborMap> actOnUnit(const QString &verb, const QString &name);
    Result<QCborMap> explain(const QString &name) const;
    Result<QCborMap> fleetTask(const QString &method, const QCborMap &params);
    FleetTask planOf(const QString &id) const;
    void publishTask(const FleetTask &task);
    Result<QCborMap> nodeUnit(const QString &method, const QCborMap &params);
    QCborMap filesOf(const QString &name);
    Result<QCborMap> saveFile(const QCborMap &params);
    Result<QCborMap> submit(const QCborMap &params);
    Result<QCborMap> storeGet(const QCborMap &params) const;
    Result<QCborMap> storeSet(const QCborMap &params);
    Result<QCborMap> storeDelete(const QCborMap &params);
    Result<QCborMap> transfer(const QString &nodeId);
    Result<QCborMap> demote(const QString &nodeId);
    void setWorker(const QString &nodeId, bool worker);
    Result<QCborMap> promote(const QString &nodeId);
    Result<QCborMap> removeNode(const QString &nodeId);
    Result<QCborMap> setCordon(const QString &nodeId, Node::Cordon cordon);
    Result<QByteArray> storeLines(const QString &method, const QCborMap &params) const;
    /// An etcd error when the key is not as the call wants it.
    Result<void> checkConditions(const QCborMap &params) const;
    void publishKey(
        const QString &action, const StoreEntry &entry, const std::optional<StoreEntry> &previous);

    DemoData m_data;
    DemoEngine m_engine;
    QMap<QString, DemoJournal> m_journals; ///< once somebody has asked
    QSet<DemoStream *> m_streams;
    QMap<QString, FleetTask> m_tasks; ///< by id
    qint64 m_restarts = 0;            ///< of agents
    int m_second = 0;                 ///< of what units use
    QList<QJsonObject> m_events;      ///< of the store, oldest first
    mutable QStringList m_healthIds;  ///< as last sent
    qint64 m_index = 18'442;          ///< of the store
};

} // namespace qd::demo
