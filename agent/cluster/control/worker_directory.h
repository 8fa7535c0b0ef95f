// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/store/client/mirror.h"
#include "shared/async/task.h"
#include "shared/protocol/api/wire.h"

#include <QSet>

namespace qd::control {

/// The JSON value of /_qd/workers/members/MACHINE_ID. Deleting it revokes the worker.
struct WorkerRecord {
    int version = 1;
    QString name;
    QString address;
    int controlPort = 7443;
    QString key; ///< security::keyId() of its certificate
    QString ca;  ///< the same of the CA that it trusts
    qint64 expiry = 0;
    std::optional<QString> release = {}; ///< of its programs; absent for 0.5 and older
    QD_FIELDS(version, name, address, controlPort, key, ca, expiry, release)
    bool operator==(const WorkerRecord &) const = default;
};

/// Refuses a node that would share its name or address with another one of `members`. Pure.
Result<void> requireUnique(const QList<Member> &members, const Member &node);

/// The voters' membership, extended by the workers that the store records.
///
/// A node has both a Raft entry and a record while it changes its role. It counts as a worker
/// unless it has a vote.
class WorkerDirectory final : public QObject, public Membership {
    Q_OBJECT
public:
    using Done = std::function<void(Result<void>)>;

    /// Both must outlive the directory.
    WorkerDirectory(store::StoreClient &store, Membership &voters);
    /// Not called on a worker, whose membership is passed through unchanged.
    void start();
    bool isReady() const { return m_mirror.isReady(); }

    QList<Member> members() const override;
    QList<Member> expectedMembers() const override;
    void admit(const NewMember &who, std::function<void(Result<Admitted>)> done) override;
    void remove(const QString &nodeId, Done done) override;
    void promote(const QString &nodeId, Done done) override;
    void
    transferLeadership(const QString &nodeId, std::function<void(Result<QString>)> done) override;

    /// Voters and learners only.
    Membership &voters() const { return m_voters; }
    const QMap<QString, WorkerRecord> &records() const { return m_records; }
    bool isWorker(const QString &nodeId) const;
    /// Performs promote() for workers. Without it, they cannot be promoted.
    void setPromoter(std::function<Task<>(QString nodeId)> promoter);

    /// A linearizable read, which records() reflects on completion. code::notFound: no record.
    Task<WorkerRecord> read(QString nodeId);
    /// Creates or replaces a record. code::badInput: it has another key or, without `mustExist`,
    /// its name or address is taken. `mustExist` keeps a removed worker from coming back.
    Task<> save(QString nodeId, WorkerRecord record, bool mustExist);
    Task<> erase(QString nodeId);

Q_SIGNALS:
    void changed();
    /// A record is gone, so a certificate may no longer be valid.
    void revoked();

private:
    QList<Member> withWorkers(QList<Member> members) const;
    void load(const store::Node &node);
    void reset(const store::Node *root);
    void apply(const store::Event &event);
    Task<> catchUp(quint64 index);
    Task<> removeEverywhere(QString nodeId);

    store::StoreClient &m_store;
    Membership &m_voters;
    QMap<QString, WorkerRecord> m_records;
    QHash<QString, quint64> m_indexes;    ///< the modified index of each record
    mutable QList<Member> m_members;      ///< a cache of members(); empty if it is outdated
    mutable QList<Member> m_listedVoters; ///< from which it was made
    QSet<QString> m_promoting;
    std::function<Task<>(QString)> m_promoter;
    store::Mirror m_mirror;
};

} // namespace qd::control
