// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/object_state.h"
#include "shared/protocol/model/raft_status.h"
#include "shared/protocol/model/unit.h"
#include "shared/protocol/model/usage.h"

#include <QPointer>
#include <set>
#include <unordered_map>

namespace qd::models {

/// A node, and the percentages of its CPU, memory and disk that are in use (-1: unknown).
struct NodeRow : Node {
    using Percentages = std::array<int, 3>;
    NodeRow() = default;
    NodeRow(const Node &node)
        : Node(node)
    {
    }
    mutable Percentages usage{-1, -1, -1};
    mutable int podCount = -1;
    mutable std::optional<ObjectState::State> word; ///< once it has been reported
};

/// Collection `nodes`, with the columns below.
class NodesModel : public QD_LIVE_TABLE(NodeRow) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int readyCount READ readyCount NOTIFY applied)
    Q_PROPERTY(int voterCount READ voterCount NOTIFY applied)
public:
    enum Columns {
        State,
        Name,
        Address,
        RaftRole,
        Units,
        Metadata,
        LastSeen,
        Version,
        Cpu,
        Memory,
        Disk,
        Pods
    };
    Q_ENUM(Columns)
    explicit NodesModel(QObject *parent = nullptr);
    /// A ready node that does not respond is not counted.
    int readyCount() const;
    int voterCount() const;
    void attach(std::unique_ptr<session::Subscription> source);
    /// By machine ID; no value while they are unknown.
    using PodCounts = std::optional<QHash<QString, int>>;
    /// Fills the usage columns. A stale sample leaves them empty.
    void setUsage(const QMap<QString, NodeUsage> &byMachineId, const PodCounts &pods = {});
    /// The rows show them from the next setUsage() on.
    void setStates(const QMap<QString, ObjectState> &byMachineId) { m_states = byMachineId; }
    /// The machine ID of the node with this ID or name; empty if there is none.
    Q_INVOKABLE QString idOf(const QString &node) const;
    /// Its host name, or the begin of its id; empty when there is no such machine.
    Q_INVOKABLE QString nameOfNode(const QString &id) const;
    /// Of a machine, by its id or name; empty when there is none.
    Q_INVOKABLE QString addressOf(const QString &machine) const;
    Tone::Value toneOfRow(const NodeRow &row) const override;

protected:
    QString reporterOf(const NodeRow &row) const override;
    Put put(const QCborMap &row, int sortColumn) override;

private:
    int podCountOf(const QString &id) const { return m_pods ? m_pods->value(id) : -1; }
    std::optional<ObjectState::State> wordOf(const QString &id) const
    {
        return m_states.contains(id) ? std::optional(m_states[id].state) : std::nullopt;
    }

    PodCounts m_pods;
    QMap<QString, ObjectState> m_states;
    QPointer<session::Subscription> m_subscription;
    QHash<QString, NodeRow::Percentages> m_usage;
};

/// Collection `units`. Columns: State, Name, Sub state, Desired, Node, Description.
class UnitsModel : public QD_LIVE_TABLE(Unit) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int failedCount READ failedCount NOTIFY applied)
public:
    enum Columns { State, Name, SubState, Desired, Machine, Description, Restarts, Version };
    Q_ENUM(Columns)
    explicit UnitsModel(QObject *parent = nullptr);
    int failedCount() const;
    /// The units that are scheduled to a machine: maps of name, state, tone; at most `limit`.
    Q_INVOKABLE QVariantList onMachine(const QString &machineId, int limit) const;
    /// Whether it is a global one that has its places.
    Q_INVOKABLE bool isEverywhere(const QString &unit) const;
    /// Whether a verb fits the unit's state: start, stop, load, unload, destroy.
    Q_INVOKABLE bool allows(const QVariantMap &unit, const QString &verb) const;

    using ToneCounts = std::array<int, Tone::Bad + 1>;
    /// By machine ID, which is empty for global and unscheduled units. Without templates.
    const std::unordered_map<QString, ToneCounts> &countsByNode() const { return m_countsByNode; }
    /// At most `limit` units: the failing ones, then the unscheduled ones.
    QList<Unit> problems(int limit) const;

protected:
    Tone::Value toneOfRow(const Unit &row) const override;
    QString reporterOf(const Unit &row) const override { return row.machineId; }
    Put put(const QCborMap &row, int sortColumn) override;
    Put putEncoded(const QByteArray &row, int sortColumn) override;
    void drop(Slot slot) override;
    void clearSlots() override;

private:
    Put counted(const Put &done);
    void uncount(Slot slot);

    std::unordered_map<QString, ToneCounts> m_countsByNode;
    std::vector<int *> m_counterOfSlot; ///< points into m_countsByNode
    std::set<Slot> m_failing;
    std::set<Slot> m_unscheduled;
};

/// Collection `raft`: each member's view of consensus.
/// Columns: Role, Name, Term, Commit, Applied, Last, Lag.
class RaftModel : public QD_LIVE_TABLE(RaftStatus) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QVariantMap leader READ leader NOTIFY applied)
    Q_PROPERTY(QVariantList members READ members NOTIFY applied)
    Q_PROPERTY(double firstIndex READ firstIndex NOTIFY applied)
    Q_PROPERTY(double lastIndex READ lastIndex NOTIFY applied)
    Q_PROPERTY(double widestLag READ widestLag NOTIFY applied)
    Q_PROPERTY(bool usesExternalEtcd READ usesExternalEtcd NOTIFY applied)
    Q_PROPERTY(int needed READ needed NOTIFY applied)
    Q_PROPERTY(QString advice READ advice NOTIFY applied)
    Q_PROPERTY(QString withOneMore READ withOneMore NOTIFY applied)
    Q_PROPERTY(QVariantList alarms READ alarms NOTIFY applied)
    Q_PROPERTY(int reachableCount READ reachableCount NOTIFY applied)
public:
    explicit RaftModel(QObject *parent = nullptr);
    /// The member that leads in the highest term; empty while there is none.
    QVariantMap leader() const;
    /// Every member with its lag, by name: nodeId, name, role, term, first, last, commit, applied,
    /// lag (see session::lagOf(); -1: no leader), syncMs, proposals, reachable, vote, tone; and, of
    /// a follower, what the leader knows of it: progress (probe, replicate, snapshot; empty:
    /// nothing), matchIndex, nextIndex, inflight, inflightBytes, active, snapshotSent,
    /// snapshotBytes, snapshotText, learner.
    QVariantList members() const;
    qint64 firstIndex() const;
    qint64 lastIndex() const;
    /// Of the members that answer.
    qint64 widestLag() const;
    /// How many voters make a majority.
    int needed() const;
    /// What an operator should know of the voters: that one more loss stops the cluster, or that
    /// their number is no good one; else empty.
    QString advice() const;
    static QString adviceFor(int voters);
    /// Each once, oldest first: kind, member, name, since, text.
    QVariantList alarms() const;
    int reachableCount() const;
    int voters() const;
    bool usesExternalEtcd() const;
    /// What the cluster is without a node: {voters, needed, reachable, spare (losses that are
    /// survived), allowed, text}.
    Q_INVOKABLE QVariantMap without(const QString &nodeId) const;
    /// The majority with one more voter, and what an operator should know of that number.
    QString withOneMore() const;
    const RaftStatus *leading() const;
    Tone::Value toneOfRow(const RaftStatus &row) const override;

private:
    /// See session::alignedWithLeader().
    QList<RaftStatus> aligned() const;
};

} // namespace qd::models
